// What the supervisor knows and decides about one process. Pure.
//
// S1. A process that ends unasked is started again, after a delay that doubles with each quick death.
// S2. A process that was killed or paused with hold stays as it is until `start`, `resume` or `restart`.
// S3. A death that the user asked for is no quick death: the next start does not wait for it.

export type ProcessPhase = "stopped" | "running" | "paused" | "backoff" | "held";

export interface ProcessRecord {
  readonly phase: ProcessPhase;
  /** Starts after the first. */
  readonly restarts: number;
  /** Deaths in a row within `quickDeathMs` of their start. */
  readonly quickDeaths: number;
  readonly startedAtMs: number;
  readonly held: boolean;
  /** When the user last asked for its death; undefined since it was started. */
  readonly killedAtMs: number | undefined;
  /** How it ended last, and what it said about it. */
  readonly lastExit: string | undefined;
}

/** A life shorter than this counts as a quick death, and an end this soon after a signal from the user as its effect. */
export const quickDeathMs = 10_000;
const firstDelayMs = 100;
const longestDelayMs = 10_000;

export const newRecord: ProcessRecord = {
  phase: "stopped",
  restarts: 0,
  quickDeaths: 0,
  startedAtMs: 0,
  held: false,
  killedAtMs: undefined,
  lastExit: undefined,
};

export function applyStart(record: ProcessRecord, nowMs: number): ProcessRecord {
  return { ...record, phase: "running", startedAtMs: nowMs, held: false, killedAtMs: undefined };
}

/** Whether the user is the reason of an end at this moment. */
export function isKilledByUser({ killedAtMs }: ProcessRecord, nowMs: number): boolean {
  return killedAtMs !== undefined && nowMs - killedAtMs < quickDeathMs;
}

/** The record after an exit, and in how many milliseconds to start again; undefined: not at all. */
export function applyExit(
  record: ProcessRecord,
  exit: string,
  nowMs: number,
  stopping: boolean,
): { record: ProcessRecord; restartInMs: number | undefined } {
  if (stopping) return { record: { ...record, phase: "stopped", lastExit: exit }, restartInMs: undefined };
  if (record.held) return { record: { ...record, phase: "held", lastExit: exit }, restartInMs: undefined };
  const quick = nowMs - record.startedAtMs < quickDeathMs && !isKilledByUser(record, nowMs);
  const quickDeaths = quick ? record.quickDeaths + 1 : 0;
  const restartInMs = quickDeaths === 0 ? firstDelayMs : Math.min(longestDelayMs, firstDelayMs * 2 ** (quickDeaths - 1));
  return { record: { ...record, phase: "backoff", restarts: record.restarts + 1, quickDeaths, lastExit: exit }, restartInMs };
}
