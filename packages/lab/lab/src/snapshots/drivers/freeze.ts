// Stops processes for a moment, so that their files can be copied as of one instant. Signals need neither root nor a freezer cgroup.
//
// F1. A guard process resumes them when this process closes its pipe, so they resume even if this process is killed.
// F2. Parents stop before their children and resume after them: a shell never sees its job stopped.
// F3. A process that was already stopped, such as by `lenj pause`, stays stopped.
// F4. The guard holds a lock, so one freeze cannot end another.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { attempt, hasCode } from "@lenj/base";
import { threadStatesOf } from "../../host/drivers/process-tree.js";

/** An empty line resumes the processes and keeps the lock. */
const guardScript =
  'echo locked; while read -r pid && [ -n "$pid" ]; do pids="$pid $pids"; done; [ -z "$pids" ] || kill -CONT $pids; read -r rest';
/** A thread stops when its system call returns. One that waits for a stopped process, as in vfork(), never does, and writes nothing. */
const blockedMsMax = 2_000;
const pollMs = 5;

export interface FreezeOptions {
  /** An existing file or directory to lock. */
  readonly lock: string;
  /** The processes to stop, parents first. Called until it lists no new ones. */
  readonly list: () => readonly number[];
}

export class FreezeBusyError extends Error {
  override readonly name = "FreezeBusyError";
}

/** Runs `work` while the processes are stopped, or until it calls `thaw`. Throws FreezeBusyError if another process holds the lock. */
export async function whileFrozen<T>({ lock, list }: FreezeOptions, work: (thaw: () => void) => Promise<T>): Promise<T> {
  const guard = spawn("flock", ["--nonblock", lock, "sh", "-c", guardScript], { detached: true, stdio: ["pipe", "pipe", "ignore"] });
  guard.stdin.on("error", () => {}); // It has exited.
  const exited = once(guard, "exit");
  if (!(await Promise.race([once(guard.stdout, "data").then(() => true), exited.then(() => false)]))) throw new FreezeBusyError(lock);
  try {
    const seen = new Set<number>();
    for (let fresh = list(); fresh.length > 0; fresh = list().filter((pid) => !seen.has(pid))) {
      for (const pid of fresh) seen.add(pid);
      const running = fresh.filter((pid) => !threadStatesOf(pid).includes("T"));
      await new Promise((resolve) => guard.stdin.write(running.map((pid) => `${pid}\n`).join(""), resolve));
      for (const pid of running) stop(pid);
      await untilStopped(running);
    }
    return await work(() => void guard.stdin.write("\n"));
  } finally {
    guard.stdin.end();
    await exited;
  }
}

const locked = new Set<string>();

/** In place of `whileFrozen` in a process lab: its fake nodes write no files, and only its supervisor saves snapshots. */
export async function whileLocked<T>({ lock }: FreezeOptions, work: (thaw: () => void) => Promise<T>): Promise<T> {
  if (locked.has(lock)) throw new FreezeBusyError(lock);
  locked.add(lock);
  return await work(() => {}).finally(() => locked.delete(lock));
}

function stop(pid: number): void {
  attempt(() => process.kill(pid, "SIGSTOP"), hasCode("ESRCH"));
}

async function untilStopped(pids: readonly number[]): Promise<void> {
  const deadlineMs = performance.now() + blockedMsMax;
  const isActive = (state: string): boolean => state === "R" || (!"TtZX".includes(state) && performance.now() < deadlineMs);
  for (const pid of pids)
    while (threadStatesOf(pid).some(isActive)) {
      // Somebody may have resumed it.
      stop(pid);
      await setTimeout(pollMs);
    }
}
