// The processes of a lab, as seen from the host.

import { readdirSync, readFileSync } from "node:fs";
import { attempt } from "@lenj/base";

export interface LabProcess {
  /** In the caller's PID namespace. */
  readonly pid: number;
  /** In the nested PID namespaces: first the lab's, then its node's, then its container's. */
  readonly nestedPids: readonly number[];
}

/** `ancestor` and all its descendants, parents before their children. */
export function descendantsOf(ancestor: number): LabProcess[] {
  const children = new Map<number, LabProcess[]>();
  for (const entry of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
    const status = readStatus(`/proc/${entry}`);
    const parent = Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]);
    const nestedPids = (/^NSpid:\s+(.*)$/m.exec(status)?.[1] ?? "").split(/\s+/).slice(1).map(Number);
    children.set(parent, [...(children.get(parent) ?? []), { pid: Number(entry), nestedPids }]);
  }
  const found: LabProcess[] = [{ pid: ancestor, nestedPids: [] }];
  for (const { pid } of found) found.push(...(children.get(pid) ?? []));
  return found;
}

/** The state letter of each thread, as in proc(5); none for a process that is gone. */
export function threadStatesOf(pid: number): string[] {
  return (
    attempt(() =>
      readdirSync(`/proc/${pid}/task`).flatMap((tid) => /^State:\s+(\S)/m.exec(readStatus(`/proc/${pid}/task/${tid}`))?.[1] ?? []),
    ) ?? []
  );
}

function readStatus(directory: string): string {
  // It exited after the directory was listed.
  return attempt(() => readFileSync(`${directory}/status`, "utf8")) ?? "";
}

/** A thread in state D, as in vfork(), stops before it runs any more of its program. */
export const areStopped = (pids: readonly number[]): boolean => pids.flatMap(threadStatesOf).every((state) => "TtZXD".includes(state));
