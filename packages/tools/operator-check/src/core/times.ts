// Tells the timestamps that a run has read from a clock from those that are data.

export interface RunTime {
  /** When the run began. Without it, every RFC 3339 time counts as one of the run. */
  readonly wallMs?: number | undefined;
  /** The timestamps in the setup and the steps, which are the same in every run. */
  readonly givenTimes?: readonly string[] | undefined;
}

/** Stands for a timestamp of the run. */
export const anyTime = "<time>";

/** RFC 3339, or Unix time in seconds, milliseconds, microseconds or nanoseconds. */
const times = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(\.\d+)?(Z| ?[+-]\d\d:?\d\d)?|\b\d{10}(\d{3}){0,3}(\.\d+)?\b/g;
/** It covers every time zone, and clocks that run ahead. */
const runSpanMs = 36 * 3_600_000;
/** Of "2006-01-02T15:04:05". A copy may write the rest differently. */
const secondsLength = 19;

export const findTimes = (value: unknown): string[] => JSON.stringify(value ?? {}).match(times) ?? [];

export function isOfRun(time: string, { wallMs, givenTimes = [] }: RunTime): boolean {
  if (givenTimes.some((given) => given.startsWith(time.slice(0, secondsLength)))) return false;
  const [start, isUnix] = [time.slice(0, 10), !time.includes("-")];
  if (wallMs === undefined) return !isUnix;
  return Math.abs((isUnix ? 1_000 * Number(start) : Date.parse(`${start}T12:00Z`)) - wallMs) < runSpanMs;
}

export const maskTimes = (text: string, run: RunTime = {}): string => text.replace(times, (time) => (isOfRun(time, run) ? anyTime : time));
