// Skips the time in which the operator only sleeps: its clocks jump ahead, and each wait whose timeout has passed then ends.
//
// T1. Clocks only move forward, and a new process continues the wall clock of its predecessor.
// T2. The kernel compares a deadline with the true time, so after a skip, `endOverdueWaits` must be called regularly.
// T3. Time counts as skipped only for processes that were seen to hold the operator's connection, and whose timers are all timeouts.
import { readFileSync } from "node:fs";
import { attempt, getOrInsert, messageOf } from "@lenj/base";
import { readMemory, writeMemory } from "@lenj/syscalls/memory";
import { decodeTimedWait, restart, restartHidden, type SystemCall, type TimedWait, wasInterrupted } from "../timed-waits.js";
import { type Offsets, readOffsets, writeOffsets } from "./clock-offsets.js";
import { Descriptors } from "./descriptors.js";
import { interrupt } from "./interrupter.js";

export interface Thread {
  readonly pid: number;
  readonly tid: number;
  readonly isRunnable: boolean;
  readonly cpuMs: number;
}

interface Sleeper extends TimedWait {
  readonly thread: Thread;
  readonly call: SystemCall;
  /** On the scale of `nowMs`. */
  readonly deadlineMs: number;
}

const pidsOf = (threads: readonly Thread[]): number[] => [...new Set(threads.map(({ pid }) => pid))];
/** A process that is exiting has no memory any more. Unlike most files of /proc, this one needs no permission. */
const isGone = (pid: number): boolean => !Number.parseInt(attempt(() => readFileSync(`/proc/${pid}/statm`, "latin1")) ?? "", 10);

export class OperatorClock {
  skippedMs = 0;
  readonly #descriptors = new Descriptors();
  /** By thread. An entry holds for as long as the thread has not run. */
  readonly #sleepers = new Map<number, { readonly cpuMs: number; readonly sleeper: Sleeper | undefined }>();
  readonly #probed = new Set<number>();
  #hasSeenConnection = false;

  /** `problem` says why time cannot be skipped. */
  constructor(public problem: string | undefined) {}

  get nowMs(): number {
    return performance.now() + this.skippedMs;
  }

  /** Called during a request from this port. */
  checkConnection(threads: readonly Thread[], clientPort: number): void {
    if (this.problem !== undefined || this.#hasSeenConnection) return;
    this.#hasSeenConnection = true;
    if (!this.#descriptors.observe(pidsOf(threads)).sockets.some(({ localPort }) => localPort === clientPort))
      this.problem = "its requests do not come from a descendant of its command";
  }

  /** A server other than the proxy may be working on a response, in real time. */
  hasOtherConnection(threads: readonly Thread[], proxyPort: number): boolean {
    const { sockets, hasKernelTimer } = this.#descriptors.observe(pidsOf(threads));
    if (hasKernelTimer) this.problem ??= "it uses a timerfd or a POSIX timer";
    const own = [proxyPort, ...sockets.filter(({ state }) => state === "listening").map(({ localPort }) => localPort)];
    return sockets.some(
      ({ state, localPort, remotePort }) => state === "established" && !own.includes(localPort) && !own.includes(remotePort),
    );
  }

  /** Tries to stop a new process, which fails if a debugger holds it. No skip may come before it has returned false. */
  async probe(threads: readonly Thread[]): Promise<boolean> {
    const pid = pidsOf(threads).find((one) => !this.#probed.has(one));
    if (pid === undefined) return false;
    this.#probed.add(pid);
    await interrupt(pid, ({ result }) => (result === restartHidden ? restart : undefined)).catch((error: unknown) => {
      if (!isGone(pid)) this.problem = messageOf(error);
    });
    return true;
  }

  /** Until the first timeout. Infinite if no thread has one. */
  remainingMs(threads: readonly Thread[]): number {
    return Math.min(...this.#findSleepers(threads).map(({ deadlineMs }) => deadlineMs)) - this.nowMs;
  }

  /** All threads must be asleep. With 0 seconds, it applies T1 to a new process. */
  skip(threads: readonly Thread[], seconds: number): void {
    this.#findSleepers(threads);
    const realtime = this.skippedMs / 1_000 + seconds;
    for (const pid of pidsOf(threads))
      try {
        writeOffsets(pid, { realtime, monotonic: readOffsets(pid).monotonic + seconds });
      } catch (error) {
        if (!isGone(pid)) this.problem ??= `its clocks cannot be changed (${messageOf(error)})`;
      }
    if (this.problem === undefined) this.skippedMs += seconds * 1_000;
  }

  /** Returns whether there were any. */
  async endOverdueWaits(threads: readonly Thread[]): Promise<boolean> {
    const overdue = this.skippedMs === 0 ? [] : this.#findSleepers(threads).filter(({ deadlineMs }) => deadlineMs <= this.nowMs);
    const outcomes = await Promise.allSettled(overdue.map((sleeper) => this.#end(sleeper)));
    // A thread that is exiting cannot be stopped either.
    return outcomes.some(({ status }) => status === "fulfilled");
  }

  #end({ thread, call, clock, result, clearedAddress }: Sleeper): Promise<void> {
    return interrupt(thread.tid, (stopped) => {
      // The thread may have begun another wait since it was observed.
      const isSame = wasInterrupted(stopped.result) && stopped.number === call.number && `${stopped.args}` === `${call.args}`;
      const isOverdue = isSame && (clock === undefined || (this.#decode(thread, call, new Map())?.deadlineMs ?? 0) <= this.nowMs);
      if (!isOverdue) return stopped.result === restartHidden ? restart : undefined;
      if (clearedAddress !== undefined) writeMemory(thread.pid, Number(clearedAddress), Buffer.alloc(16));
      return result;
    });
  }

  #findSleepers(threads: readonly Thread[]): Sleeper[] {
    const offsets = new Map<number, Offsets>();
    return threads.flatMap((thread) => {
      const { pid, tid, cpuMs, isRunnable } = thread;
      if (isRunnable) return [];
      const known = this.#sleepers.get(tid);
      if (known?.cpuMs === cpuMs) return known.sleeper ?? [];
      const [number = "running", ...args] = attempt(() => readFileSync(`/proc/${pid}/task/${tid}/syscall`, "latin1").split(" ")) ?? [];
      if (number.startsWith("running")) return [];
      const call = { number: Number(number), args: args.slice(0, 6).map((arg) => BigInt.asIntN(64, BigInt(arg))) };
      const sleeper = attempt(() => this.#decode(thread, call, offsets));
      this.#sleepers.set(tid, { cpuMs, sleeper });
      return sleeper ?? [];
    });
  }

  /** A duration counts from now, which is soon after the thread began to wait. */
  #decode(thread: Thread, call: SystemCall, offsets: Map<number, Offsets>): Sleeper | undefined {
    const wait = decodeTimedWait(call, (address) => {
      const bytes = readMemory(thread.pid, address, 16);
      return [bytes.readBigInt64LE(0), bytes.readBigInt64LE(8)];
    });
    if (wait === undefined) return undefined;
    const { clock, timeoutMs } = wait;
    const trueMs = clock === "realtime" ? Date.now() : Number(process.hrtime.bigint()) / 1e6;
    const startMs = clock === undefined ? 0 : trueMs + 1_000 * getOrInsert(offsets, thread.pid, () => readOffsets(thread.pid))[clock];
    return { ...wait, thread, call, deadlineMs: this.nowMs + timeoutMs - startMs };
  }
}
