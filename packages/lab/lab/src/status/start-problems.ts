// Decides, from one status after another, when waiting for a lab or a node to become ready has no point any more. Pure.
//
// W1. Progress is a step of the start, or a condition that is met for the first time. Both are finite, so every wait ends.
import type { LabStatus, ProcessStatus } from "../api/control.js";
import { uncordonAdvice } from "./pod-obstacles.js";
import {
  diskFullText,
  findAlarms,
  findProblems,
  hasLostQuorum,
  lostQuorumAdvice,
  needsCommand,
  type Problem,
  requirementsOf,
  withoutStoreAdvice,
} from "./problems.js";

/** A process that has exited this often, and once more since the last progress, will not succeed. */
const restartsMax = 5;
/** A process that logs the same error this often, over at least `repeatsMsMin` without progress, will not succeed. */
const repeatsMax = 4;
const repeatsMsMin = 10_000;
/** These pass when another component has caught up. */
const transientErrors = /timed? ?out|deadline|ECONN|connection re|not respond|unavailable|too many requests|Failed to watch|leader/i;

/** How long a start may make no progress. All processes of a lab compete for the host's CPUs. */
export const stallMsOf = ({ processes }: LabStatus): number => 120_000 + 2_000 * processes.length;

export class StartWatch {
  readonly #met = new Set<string>();
  readonly #firstRestarts = new Map<string, number>();
  #atProgress: LabStatus | undefined;
  #progressMs: number | undefined;
  /** For each error, the times at which it was logged since the last progress. */
  readonly #repeats = new Map<string, Set<string>>();

  /** `stallMs` replaces the default bound. */
  constructor(private readonly stallMs?: number) {}

  onProgress(nowMs: number): void {
    this.#progressMs = nowMs;
    this.#atProgress = undefined;
    this.#repeats.clear();
  }

  /** For the status of a lab that is not ready: why to stop waiting, or undefined to continue. */
  onStatus(status: LabStatus, nowMs: number): string | undefined {
    const met = (status.conditions ?? []).filter(({ isMet }) => isMet).map(({ type, subject }) => `${type} ${subject}`);
    if (this.#progressMs === undefined || met.some((key) => !this.#met.has(key))) this.onProgress(nowMs);
    for (const key of met) this.#met.add(key);
    this.#atProgress ??= status;
    for (const { name, restarts } of status.processes)
      if (!this.#firstRestarts.has(name)) this.#firstRestarts.set(name, status.phase === "starting" ? 0 : restarts);
    if (status.isDiskFull === true) return diskFullText;
    const crashing = this.#findCrashing(status);
    if (crashing !== undefined)
      return `${crashing.name} keeps exiting (${withoutStoreAdvice(crashing.lastExit ?? "")})${hasLostQuorum(status) ? `. ${lostQuorumAdvice}` : ""}`;
    const blocking = findProblems(status).filter(({ isBlocking }) => isBlocking);
    const stalledMs = nowMs - (this.#progressMs ?? nowMs);
    const failing = blocking.filter((problem) => this.#countRepeats(problem) >= repeatsMax && stalledMs >= repeatsMsMin);
    if (failing.length > 0) return listProblems([...findAlarms(status), ...failing]);
    const isFaultEnding = status.faults?.some(({ durationMs }) => durationMs !== undefined) === true;
    // While a lab starts, its processes are "stopped" until their turn comes, and no node works yet.
    if (status.phase === "ready" && !isFaultEnding && isWaitingForUser(status, blocking)) return listProblems(blocking);
    if (stalledMs < (this.stallMs ?? stallMsOf(status))) return undefined;
    return `no progress for ${Math.round(stalledMs / 1_000)} s: ${describeWait(status)}`;
  }

  #countRepeats({ condition }: Problem): number {
    const { process, text, time } = condition?.lastError ?? {};
    if (text === undefined || time === undefined || transientErrors.test(text)) return 0;
    const key = `${process} ${text}`;
    this.#repeats.set(key, (this.#repeats.get(key) ?? new Set<string>()).add(time));
    return this.#repeats.get(key)?.size ?? 0;
  }

  #findCrashing(status: LabStatus): ProcessStatus | undefined {
    const before = (name: string): number => this.#atProgress?.processes.find((process) => process.name === name)?.restarts ?? 0;
    const crashing = status.processes.filter(
      ({ name, restarts, lastExit }) =>
        lastExit !== undefined && restarts - (this.#firstRestarts.get(name) ?? 0) >= restartsMax && restarts > before(name),
    );
    const isRequired = requirementsOf(status);
    const isNeeded = ({ name, kind }: ProcessStatus): boolean => {
      const [failed = 0, all = 0] = [crashing, status.processes].map((list) => list.filter((process) => process.kind === kind).length);
      if (kind === "store") return failed * 2 >= all;
      if (kind === "apiserver" || kind === "dns") return failed === all;
      return isRequired.node(name.split("/")[0] ?? "") ?? !["chaos-mesh", "node-autoscaler"].includes(kind);
    };
    // In a combined process, the others exit because of the one that failed.
    return crashing.find((process) => isNeeded(process) && !isBystander(process)) ?? crashing.find(isNeeded);
  }
}

export const bystanderExit = (exit: string, culprit: string): string => `${exit}, because ${culprit} failed`;
const isBystander = ({ lastExit = "" }: ProcessStatus): boolean => /, because \S+ failed$/.test(lastExit);

/** Replicas and other nodes may be about to take over from one that the user stopped. */
function isWaitingForUser({ processes, nodes }: LabStatus, blocking: readonly Problem[]): boolean {
  const isStopped = (name: string): boolean => blocking.some(({ text }) => text.startsWith(`${name} `) && needsCommand(text));
  const isNodeStopped = (node: string): boolean => [node, `${node}/kubelet`, `${node}/runtime`].some(isStopped);
  return (
    blocking.some(({ condition }) => condition?.type === "Storage") ||
    (blocking.some(({ text }) => text.includes(uncordonAdvice)) && blocking.every(({ text }) => needsCommand(text))) ||
    (nodes.length > 0 && nodes.every(({ name }) => isNodeStopped(name))) ||
    processes.some(({ name, kind }) => {
      const replicas = processes.filter((process) => process.kind === kind);
      const stopped = replicas.filter((process) => isStopped(process.name)).length;
      if (name.includes("/")) return kind === "proxy" && isStopped(name) && !isNodeStopped(name.split("/")[0] ?? "");
      return kind === "store" ? stopped * 2 >= replicas.length : stopped === replicas.length;
    })
  );
}

const problemsShownMax = 5;

function listProblems(problems: readonly Problem[]): string {
  const more = problems.length - problemsShownMax;
  return [...problems.slice(0, problemsShownMax).map(({ text }) => text), ...(more > 0 ? [`${more} more in \`lenj status\``] : [])].join(
    "\n  ",
  );
}

/** What keeps the lab from being ready, one problem a line. */
export const describeWait = (status: LabStatus): string =>
  listProblems(findProblems(status).filter(({ isBlocking }) => isBlocking)) || "the lab is still starting";
