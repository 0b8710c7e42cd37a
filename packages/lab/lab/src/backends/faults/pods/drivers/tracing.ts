// Traces the processes of containers for I/O and clock faults.
//
// Owns:  one tracer for each container that has such a fault. The faults share it, because a thread can have only one.
// T1. Children are traced from their start. So are commands of `kubectl exec`: Lenj's runtime holds them at a gate until then.
// T2. A command that another runtime starts is found by polling.
import type { ChildProcess } from "node:child_process";
import { attempt, coded, getOrInsert, KeyedLock } from "@lenj/base";
import { execGateOf } from "@lenj/runtime/faults";
import { syscallNumber } from "@lenj/syscalls";
import {
  assembleTracer,
  decodeTracerReport,
  encodeAttach,
  encodeFollow,
  encodeMute,
  encodeResume,
  encodeSetArgument,
  encodeSync,
  type TracerReport,
  tracerReportBytes,
} from "@lenj/syscalls/faults";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { absoluteFutexOperations, deadlineFinders } from "../deadlines.js";
import { type FileCall, fileCalls } from "../file-calls.js";
import { openGate } from "./gate.js";
import { confirm, statusField, threadsOf } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

export interface CallOutcome {
  readonly delayMs: number;
  /** 0 lets the call run. */
  readonly errorNumber: number;
  /** The call also waits for this, which must not reject. */
  readonly pending?: Promise<unknown>;
}

export interface ArgumentChange {
  readonly position: number;
  readonly value: bigint;
}

/** The thread is stopped during each callback. */
export interface Observer {
  readonly onFileCall?: (tid: number, calls: readonly FileCall[], args: readonly bigint[]) => CallOutcome | undefined;
  /** For a call that may have a deadline. After a change, `onReturn` follows. */
  readonly onWait?: (tid: number, call: string, args: readonly bigint[], stackPointer: bigint) => ArgumentChange | undefined;
  readonly onReturn?: (tid: number, result: number) => ArgumentChange | undefined;
  readonly onExec?: (pid: number) => void;
}

/** By container ID. */
const tracers = new Map<string, Tracer>();
const lock = new KeyedLock();

/** Resolves when every thread of the container is traced. */
export function observe(pod: RunningPod, container: RunningContainer, observer: Observer, undo: Undo): Promise<void> {
  return lock.run(container.id, async () => {
    const tracer = getOrInsert(tracers, container.id, () => new Tracer(container));
    tracer.observers.add(observer);
    undo.endsWhen(() => tracer.undo.isOver);
    undo.add(() =>
      lock.run(container.id, async () => {
        tracer.remove(observer);
        if (tracer.observers.size > 0) return;
        tracers.delete(container.id);
        await tracer.undo.run();
      }),
    );
    if (tracer.observers.size === 1) await openGate(`${pod.node}/root${execGateOf(container.id)}`, () => tracer.attach("new"), tracer.undo);
    await tracer.attach("all");
  });
}

class Tracer {
  readonly observers = new Set<Observer>();
  readonly undo = new Undo();
  readonly #calls = new Map<number, FileCall[]>();
  readonly #waits = new Map(Object.keys(deadlineFinders).map((name) => [syscallNumber(architecture(), name) ?? 0, name]));
  readonly #delayed = new Map<number, { readonly timer: NodeJS.Timeout; readonly by: Set<Observer> }>();
  readonly #syncs = { sent: 0, done: 0 };
  readonly #child: ChildProcess;

  constructor(readonly container: RunningContainer) {
    for (const call of fileCalls) {
      const number = syscallNumber(architecture(), call.name);
      if (number !== undefined) this.#calls.set(number, [...(this.#calls.get(number) ?? []), call]);
    }
    const waits = [...this.#waits].map(([number, name]) =>
      name === "futex" ? { number, position: 1, values: absoluteFutexOperations, nonZero: 3 } : number,
    );
    this.#child = spawnProgram(assembleTracer(architecture(), [...this.#calls.keys()], waits), { hasInput: true });
    this.undo.watch(this.#child, () => this.#child.stdin?.end());
    this.undo.repeat(() => this.attach("new"));
    let unread: Buffer = Buffer.alloc(0);
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      for (unread = Buffer.concat([unread, chunk]); unread.length >= tracerReportBytes; unread = unread.subarray(tracerReportBytes))
        this.#onReport(decodeTracerReport(unread));
    });
  }

  /** Repeats until no thread has slipped through by being created meanwhile. */
  async attach(which: "all" | "new"): Promise<void> {
    const isFree = (tid: number): boolean =>
      statusField(tid, "TracerPid") !== String(this.#child.pid) && /^[^ZX]/.test(statusField(tid, "State") ?? "");
    const { main, name } = this.container;
    let tids = (which === "all" ? main.pids() : main.pids().filter(isFree)).flatMap(threadsOf);
    while (tids.length > 0) {
      for (const tid of tids) this.#attachThread(tid);
      const sync = ++this.#syncs.sent;
      this.#send(encodeSync());
      await confirm("the tracer", () => this.#syncs.done >= sync || this.undo.isOver);
      if (tids.some(isFree))
        throw new Error(
          coded(
            "fault-needs-ptrace",
            `cannot trace container ${name}. Check that the host allows ptrace and that no debugger is attached.`,
          ),
        );
      tids = main.pids().flatMap(threadsOf).filter(isFree);
    }
  }

  /** The calls that it is delaying continue at once. */
  remove(observer: Observer): void {
    this.observers.delete(observer);
    // There is no thread 0: this only updates whether calls are traced.
    this.#attachThread(0);
    for (const [tid, { by }] of this.#delayed) if (by.delete(observer) && by.size === 0) this.#resume(tid, 0);
  }

  #attachThread(tid: number): void {
    const [files = false, waits = false] = (["onFileCall", "onWait"] as const).map((name) => [...this.observers].some((one) => one[name]));
    this.#send(Buffer.concat([encodeMute(0, !files), encodeMute(1, !waits), encodeAttach(tid, files || waits)]));
  }

  #onReport(report: TracerReport): void {
    if (report.type === "synced") this.#syncs.done++;
    else if (report.type === "return" || (report.type === "call" && this.#waits.has(report.number))) this.#onWait(report);
    else this.#onCall(report);
  }

  #onWait({ type, tid, number, args, stackPointer, result }: TracerReport): void {
    const [change] = [...this.observers].flatMap(
      ({ onWait, onReturn }) =>
        attempt(() => (type === "call" ? onWait?.(tid, this.#waits.get(number) ?? "", args, stackPointer) : onReturn?.(tid, result))) ?? [],
    );
    const next = change !== undefined && type === "call" ? encodeFollow(tid) : encodeResume(tid);
    this.#send(change === undefined ? next : Buffer.concat([encodeSetArgument(tid, change.position, change.value), next]));
  }

  #onCall({ type, tid, number, args }: TracerReport): void {
    let [delayMs, errorNumber] = [0, 0];
    const by = new Set<Observer>();
    const pending: Promise<unknown>[] = [];
    for (const observer of this.observers) {
      const { onExec, onFileCall } = observer;
      const outcome = attempt(() => (type === "exec" ? void onExec?.(tid) : onFileCall?.(tid, this.#calls.get(number) ?? [], args)));
      delayMs += outcome?.delayMs ?? 0;
      errorNumber ||= outcome?.errorNumber ?? 0;
      if (outcome?.pending) pending.push(outcome.pending);
      else if (outcome !== undefined) by.add(observer);
    }
    const proceed = (): void => {
      if (delayMs === 0) this.#resume(tid, errorNumber);
      else this.#delayed.set(tid, { timer: setTimeout(() => this.#resume(tid, errorNumber), delayMs), by });
    };
    if (pending.length === 0) proceed();
    else void Promise.allSettled(pending).then(proceed);
  }

  #resume(tid: number, errorNumber: number): void {
    clearTimeout(this.#delayed.get(tid)?.timer);
    this.#delayed.delete(tid);
    this.#send(encodeResume(tid, errorNumber));
  }

  #send(command: Buffer): void {
    if (this.#child.stdin?.writable) this.#child.stdin.write(command);
  }
}
