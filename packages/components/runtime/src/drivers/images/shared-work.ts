// Work whose result several nodes of one host share: one does it, the others wait for it.
//
// H1. Nothing is wrong when two do the same: who waits takes over from a node that was killed or frozen, and that may wake up again.

import { closeSync, openSync, rmSync, statSync, utimesSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "@lenj/base";

const touchMs = 500;
const silentMsMax = 3_000;
const rescanMs = 20;

export interface SharedWork {
  readonly isDone: () => boolean;
  readonly work: () => Promise<void>;
  /** Polled during the work. If it stays false, a waiting process takes over. */
  readonly hasProgressed?: () => boolean;
  readonly signal: AbortSignal;
}

/** `file` exists while a process does the work, and that process keeps updating its modification time. */
export async function shareWork(file: string, { isDone, work, hasProgressed = () => true, signal }: SharedWork): Promise<void> {
  // Clocks of nodes may differ: what counts is how long nothing has changed.
  let seen = { mark: 0, atMs: performance.now() };
  while (!isDone()) {
    signal.throwIfAborted();
    const mark = statSync(file, { throwIfNoEntry: false })?.mtimeMs;
    if (mark === undefined) {
      if (take(file)) return keepTouched(file, work, hasProgressed);
      continue;
    }
    if (mark !== seen.mark) seen = { mark, atMs: performance.now() };
    else if (performance.now() - seen.atMs > silentMsMax) rmSync(file, { force: true });
    await sleep(rescanMs, undefined, { signal }).catch(() => undefined);
  }
}

/** False: another node has just taken it. */
function take(file: string): boolean {
  try {
    closeSync(openSync(file, "wx"));
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

async function keepTouched(file: string, work: () => Promise<void>, hasProgressed: () => boolean): Promise<void> {
  const timer = setInterval(() => {
    if (hasProgressed()) attempt(() => utimesSync(file, new Date(), new Date())); // Another process took over.
  }, touchMs);
  try {
    await work();
  } finally {
    clearInterval(timer);
    rmSync(file, { force: true });
  }
}
