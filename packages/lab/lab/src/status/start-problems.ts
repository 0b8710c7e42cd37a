// Decides, from one status after another, when waiting for a lab or a node to become ready has no point any more. Pure.
//
// W1. Progress is a step of the start, or a condition that is met for the first time. Both are finite, so every wait ends.
// W2. A wait ends early only for what would keep the lab from being ready even if everything else recovered.
import { coded } from "@lenj/base";
import type { LabStatus, Problem, ProcessStatus } from "../api/control.js";
import { findProblems, formatProblem, needsUser, subjectOf } from "./problems.js";
import { findRequired } from "./quorum.js";

/** A process that has exited this often, and once more since the last progress, will not succeed. */
const restartsMax = 5;
/** A store clears its alarm within this time once it has space again. */
const alarmMsMax = 15_000;
const problemsShownMax = 5;

/** How long a start may make no progress. All processes of a lab compete for the host's CPUs. */
export const stallMsOf = ({ processes }: LabStatus): number => 120_000 + 2_000 * processes.length;

export class StartWatch {
  readonly #met = new Set<string>();
  readonly #firstRestarts = new Map<string, number>();
  #atProgress: LabStatus | undefined;
  #progressMs: number | undefined;

  /** `stallMs` replaces the default bound. */
  constructor(private readonly stallMs?: number) {}

  onProgress(nowMs: number): void {
    this.#progressMs = nowMs;
    this.#atProgress = undefined;
  }

  /** For the status of a lab that is not ready: why to stop waiting, or undefined to continue. */
  onStatus(status: LabStatus, nowMs: number): string | undefined {
    const met = (status.conditions ?? []).filter(({ isMet }) => isMet).map(({ type, subject }) => `${type} ${subject}`);
    if (this.#progressMs === undefined || met.some((key) => !this.#met.has(key))) this.onProgress(nowMs);
    for (const key of met) this.#met.add(key);
    this.#atProgress ??= status;
    for (const { name, restarts } of status.processes)
      if (!this.#firstRestarts.has(name)) this.#firstRestarts.set(name, status.phase === "starting" ? 0 : restarts);
    const blocking = findProblems(status).filter(({ isBlocking }) => isBlocking);
    const stalledMs = nowMs - (this.#progressMs ?? nowMs);
    const full = blocking.filter(({ code }) => code === "state-disk-full" || (code === "store-no-space" && stalledMs >= alarmMsMax));
    if (full.length > 0) return listProblems(full);
    const crashing = this.#findCrashing(status);
    if (crashing !== undefined) {
      const lost = blocking.find(({ code, subject }) => code === "store-quorum-lost" && subject === crashing.name);
      return lost ? formatProblem(lost) : coded("process-keeps-exiting", `${crashing.name} keeps exiting (${crashing.lastExit})`);
    }
    // While a lab starts, its processes are "stopped" until their turn comes. A fault with a duration ends without the user.
    const isSteady = status.phase === "ready" && !status.faults?.some(({ durationMs }) => durationMs !== undefined);
    if (isSteady && findRequired(status, blocking.filter(needsUser).map(subjectOf)).length > 0) return listProblems(blocking);
    if (stalledMs < (this.stallMs ?? stallMsOf(status))) return undefined;
    return `no progress for ${Math.round(stalledMs / 1_000)} s: ${describeWait(status)}`;
  }

  #findCrashing(status: LabStatus): ProcessStatus | undefined {
    const before = (name: string): number => this.#atProgress?.processes.find((process) => process.name === name)?.restarts ?? 0;
    const crashing = status.processes.filter(
      ({ name, restarts, lastExit }) =>
        lastExit !== undefined && restarts - (this.#firstRestarts.get(name) ?? 0) >= restartsMax && restarts > before(name),
    );
    const names = crashing.map(({ name }) => name);
    const required = crashing.filter(({ name }) => findRequired(status, names).includes(name));
    // In a combined process, the others exit because of the one that failed.
    return required.find(({ quickExits = 0 }) => quickExits > 0) ?? required[0];
  }
}

function listProblems(problems: readonly Problem[]): string {
  const more = problems.length - problemsShownMax;
  return [...problems.slice(0, problemsShownMax).map(formatProblem), ...(more > 0 ? [`${more} more in \`lenj status\``] : [])].join("\n  ");
}

/** What keeps the lab from being ready, one problem a line. */
export const describeWait = (status: LabStatus): string =>
  listProblems(findProblems(status).filter(({ isBlocking }) => isBlocking)) || "the lab is still starting";
