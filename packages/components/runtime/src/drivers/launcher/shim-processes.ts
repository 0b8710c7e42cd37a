// Finding and ending the processes that shims look after, safely across reuse of process IDs.

import { readFileSync } from "node:fs";
import { attempt, succeeds } from "@lenj/base";
import { shimName } from "../state/layout.js";
import { parentOfProcess } from "./exit-watch.js";

/** A shim and its process as the pid file and the process table show them; undefined when either is gone. */
export function findShimmed(pidFile: string): { pid: number; shimPID: number } | undefined {
  let pid: number;
  try {
    pid = Number(readFileSync(pidFile).readBigInt64LE(0));
  } catch {
    return undefined; // Never started, or the node was rebooted since.
  }
  const shimPID = parentOfProcess(pid);
  return shimPID !== undefined && isShim(shimPID) ? { pid, shimPID } : undefined;
}

/** Sends a signal to a shim's process. False when it is gone: the number may belong to someone else by now. */
export function signalShimmed(process_: { pid: number; shimPID: number }, signal: number): boolean {
  if (parentOfProcess(process_.pid) !== process_.shimPID) return false;
  return succeeds(() => process.kill(process_.pid, signal));
}

/** Ends a shim whose work is done. */
export function endShim(shimPID: number): void {
  if (!isShim(shimPID)) return;
  attempt(() => process.kill(shimPID, "SIGKILL")); // It has just ended.
}

export function isShim(pid: number): boolean {
  return attempt(() => readFileSync(`/proc/${pid}/comm`, "utf8").trim() === shimName) ?? false;
}
