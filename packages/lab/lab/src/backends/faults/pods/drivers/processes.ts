// The processes of containers, as the supervisor sees them in /proc. Any of them may exit at any time.

import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { attempt, pollUntil, SystemClock } from "@lenj/base";
import type { FaultParameters } from "@lenj/faults";
import { matchesWildcard } from "@lenj/faults/effects/wildcard";
import { LabError } from "../../../../api/errors.js";
import { areStopped } from "../../../../host/drivers/process-tree.js";
import type { Undo } from "./undo.js";

const confirmMsMax = 30_000;
const pollMs = 5;
const nameLengthMax = 15;
const shownMax = 5;

/** Waits for a fault to take effect. */
export async function confirm(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  if (!(await pollUntil(isDone, { clock: new SystemClock(), intervalMs: pollMs, timeoutMs: confirmMsMax })))
    throw new Error(`timed out waiting for ${what}`);
}

export const threadsOf = (pid: number): number[] => (attempt(() => readdirSync(`/proc/${pid}/task`)) ?? []).map(Number);
export const statusField = (pid: number, field: string): string | undefined =>
  attempt(() => new RegExp(`^${field}:\\s+(.*)$`, "m").exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]);

/** With its PID, this identifies a process. Undefined once it has exited. */
function startTimeOf(directory: string): number | undefined {
  const stat = attempt(() => readFileSync(`${directory}/stat`, "utf8"));
  const fields = stat?.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields === undefined || fields[0] === "Z" ? undefined : Number(fields[19]);
}

const namespaceOf = (directory: string, kind: string): string | undefined => attempt(() => readlinkSync(`${directory}/ns/${kind}`));

/** All processes of a node and its containers, except its init process. */
export function pidsOfNode(initPid: number): number[] {
  const isOnNode = (pid: number): boolean => {
    const nodePid = statusField(pid, "NSpid")?.split(/\s+/)[1] ?? "1";
    const namespace = nodePid === "1" ? undefined : namespaceOf(`/proc/${pid}`, "pid");
    return namespace !== undefined && namespace === namespaceOf(`/proc/${initPid}/root/proc/${nodePid}`, "pid");
  };
  return readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && isOnNode(pid));
}

/** The first process of a container or sandbox. */
export class MainProcess {
  readonly #startTime: number | undefined;
  /** In the node's /proc. */
  readonly directory: string;

  constructor(
    nodeRoot: string,
    readonly nodePid: number,
  ) {
    this.directory = `${nodeRoot}/proc/${nodePid}`;
    this.#startTime = startTimeOf(this.directory);
  }

  get isAlive(): boolean {
    return this.#startTime !== undefined && startTimeOf(this.directory) === this.#startTime;
  }

  /** The processes that share its mount and PID namespaces, oldest first. This needs no cgroups, which a rootless lab may lack. */
  pids(): number[] {
    const own = ["mnt", "pid"].map((kind) => [kind, namespaceOf(this.directory, kind) ?? "none"] as const);
    const found = readdirSync("/proc")
      .filter((entry) => /^\d+$/.test(entry) && own.every(([kind, id]) => namespaceOf(`/proc/${entry}`, kind) === id))
      .map((entry) => ({ pid: Number(entry), startTime: startTimeOf(`/proc/${entry}`) ?? Number.POSITIVE_INFINITY }));
    // The kernel reuses the ID of a namespace that has ended.
    return this.isAlive ? found.sort((a, b) => a.startTime - b.startTime || a.pid - b.pid).map(({ pid }) => pid) : [];
  }
}

export interface FoundProcess {
  readonly pid: number;
  readonly isAlive: () => boolean;
}

/**
 * Those of `pids` that have this name or whose command line matches, oldest first. Throws LabError if there is none, or several and no
 * `match`: a wrapper often has its child's command line, and a fault on the wrong one would show nothing.
 */
export function findProcesses(pids: readonly number[], pattern: string, match: FaultParameters<"pause">["match"]): FoundProcess[] {
  const commandOf = (pid: number): string => attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim()) ?? "";
  const found = pids
    // The kernel keeps only the start of a name.
    .filter((pid) => statusField(pid, "Name") === pattern.slice(0, nameLengthMax) || matchesWildcard(pattern, commandOf(pid)))
    .map((pid) => ({ pid, startTime: startTimeOf(`/proc/${pid}`) ?? -1 }))
    .filter(({ startTime }) => startTime >= 0)
    .sort((a, b) => a.startTime - b.startTime || a.pid - b.pid);
  if (found.length === 0) {
    const names = new Set(pids.flatMap((one) => statusField(one, "Name") ?? []));
    throw new LabError("NOT_FOUND", `No process matches ${JSON.stringify(pattern)}. Those that run are ${[...names].join(", ")}.`);
  }
  if (found.length > 1 && match === undefined) {
    const shown = found
      .slice(0, shownMax)
      .map(({ pid }) => `PID ${statusField(pid, "NSpid")?.split(/\s+/).at(-1)} (${commandOf(pid).slice(0, 80)})`);
    const remedy = "Narrow the pattern, or set `match` to oldest, newest or all";
    throw new LabError(
      "FAILED_PRECONDITION",
      `${found.length} processes match ${JSON.stringify(pattern)}, such as ${shown.join(", ")}. ${remedy}.`,
    );
  }
  const chosen = match === "oldest" ? found.slice(0, 1) : match === "newest" ? found.slice(-1) : found;
  return chosen.map(({ pid, startTime }) => ({ pid, isAlive: () => startTimeOf(`/proc/${pid}`) === startTime }));
}

export const sendSignal = (pid: number, signal: NodeJS.Signals): void => void attempt(() => process.kill(pid, signal));

/** How many faults keep each process stopped. */
const stops = new Map<number, number>();

/** Parents stop before their children and resume after them, so a shell never sees its job stopped. Returns the PIDs. */
export async function stopProcesses(list: () => readonly number[], undo: Undo): Promise<number[]> {
  const seen = new Set<number>();
  for (let fresh = list(); fresh.length > 0; fresh = list().filter((pid) => !seen.has(pid))) {
    for (const pid of fresh) {
      const startTime = startTimeOf(`/proc/${pid}`);
      seen.add(pid);
      stops.set(pid, (stops.get(pid) ?? 0) + 1);
      undo.add(() => {
        stops.set(pid, (stops.get(pid) ?? 1) - 1);
        if (stops.get(pid) === 0 && stops.delete(pid) && startTimeOf(`/proc/${pid}`) === startTime) sendSignal(pid, "SIGCONT");
      });
      sendSignal(pid, "SIGSTOP");
    }
    await confirm("its processes to stop", () => areStopped(fresh));
  }
  return [...seen];
}
