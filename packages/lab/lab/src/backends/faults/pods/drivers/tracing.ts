// Traces the processes of containers for I/O and clock faults.
//
// Owns:  one tracer for each container that has such a fault. The faults share it, because a thread can have only one.
// T1. Children are traced from their start. So are commands of `kubectl exec`: Lenj's runtime holds them at a gate until then.
// T2. A restarted container, and a command that another runtime starts, are found by polling.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { createServer } from "node:net";
import { dirname } from "node:path";
import { attempt, getOrInsert, KeyedLock } from "@lenj/base";
import { execGateOf } from "@lenj/runtime/faults";
import { syscallNumber } from "@lenj/syscalls";
import {
  assembleTracer,
  decodeTracerReport,
  encodeAttach,
  encodeResume,
  encodeSync,
  type TracerReport,
  tracerReportBytes,
} from "@lenj/syscalls/faults";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import { type FileCall, fileCalls } from "../file-calls.js";
import { confirm, statusField, threadsOf } from "./processes.js";
import type { RunningContainer, RunningPod } from "./running-pod.js";
import { Undo } from "./undo.js";

export interface CallOutcome {
  readonly delayMs: number;
  /** 0 lets the call run. */
  readonly errorNumber: number;
}

/** The thread is stopped during each callback. */
export interface Observer {
  readonly onFileCall?: (tid: number, calls: readonly FileCall[], args: readonly bigint[]) => CallOutcome | undefined;
  readonly onExec?: (pid: number) => void;
}

/** Applies a fault to the listed containers, and again to each one that is restarted. */
export async function followContainers(
  pod: RunningPod,
  list: string | undefined,
  undo: Undo,
  apply: (container: RunningContainer, undo: Undo) => Promise<void>,
): Promise<void> {
  const applied = new Map<string, Undo>();
  const start = async (container: RunningContainer): Promise<void> => {
    const own = new Undo();
    own.endsWhen(() => !container.main.isAlive);
    applied.set(container.name, own);
    await apply(container, own).catch((error: unknown) => {
      own.endsWhen(() => true);
      // The fault itself may have made the container exit.
      if (container.main.isAlive) throw error;
    });
  };
  undo.add(() => Promise.all([...applied.values()].map((own) => own.run())));
  for (const container of await pod.requireContainers(list)) await start(container);
  undo.repeat(async () => {
    for (const [name, own] of applied) {
      if (!own.isOver) continue;
      await own.run();
      for (const container of await pod.containers(name)) await start(container);
    }
  });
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
    if (tracer.observers.size === 1) await tracer.openGate(`${pod.node}/root${execGateOf(container.id)}`);
    await tracer.attach("all");
  });
}

class Tracer {
  readonly observers = new Set<Observer>();
  readonly undo = new Undo();
  readonly #calls = new Map<number, FileCall[]>();
  readonly #delayed = new Map<number, NodeJS.Timeout>();
  readonly #syncs = { sent: 0, done: 0 };
  readonly #child: ChildProcess;

  constructor(readonly container: RunningContainer) {
    for (const call of fileCalls) {
      const number = syscallNumber(architecture(), call.name);
      if (number !== undefined) this.#calls.set(number, [...(this.#calls.get(number) ?? []), call]);
    }
    this.#child = spawnProgram(assembleTracer(architecture(), [...this.#calls.keys()]), { hasInput: true });
    this.undo.watch(this.#child, () => this.#child.stdin?.end());
    this.undo.repeat(() => this.attach("new"));
    let unread: Buffer = Buffer.alloc(0);
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      for (unread = Buffer.concat([unread, chunk]); unread.length >= tracerReportBytes; unread = unread.subarray(tracerReportBytes))
        this.#onReport(decodeTracerReport(unread));
    });
  }

  async openGate(path: string): Promise<void> {
    const gate = createServer((socket) => {
      const open = (): void => void socket.destroy();
      socket.on("error", open).once("data", () => void this.attach("new").then(open, open));
    });
    mkdirSync(dirname(path), { recursive: true });
    await once(gate.listen(path), "listening");
    this.undo.add(() => void gate.close());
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
        throw new Error(`cannot trace container ${name}. Check that the host allows ptrace and that no debugger is attached.`);
      tids = main.pids().flatMap(threadsOf).filter(isFree);
    }
  }

  /** Calls that are being delayed continue at once. */
  remove(observer: Observer): void {
    this.observers.delete(observer);
    // There is no thread 0: this only updates whether calls are traced.
    this.#attachThread(0);
    for (const tid of this.#delayed.keys()) this.#resume(tid, 0);
  }

  #attachThread(tid: number): void {
    const tracesCalls = [...this.observers].some(({ onFileCall }) => onFileCall !== undefined);
    this.#send(encodeAttach(tid, tracesCalls));
  }

  #onReport({ type, tid, number, args }: TracerReport): void {
    if (type === "synced") {
      this.#syncs.done++;
      return;
    }
    let [delayMs, errorNumber] = [0, 0];
    for (const { onExec, onFileCall } of this.observers) {
      const outcome = attempt(() => (type === "exec" ? void onExec?.(tid) : onFileCall?.(tid, this.#calls.get(number) ?? [], args)));
      delayMs += outcome?.delayMs ?? 0;
      errorNumber ||= outcome?.errorNumber ?? 0;
    }
    if (delayMs === 0) this.#resume(tid, errorNumber);
    else
      this.#delayed.set(
        tid,
        setTimeout(() => this.#resume(tid, errorNumber), delayMs),
      );
  }

  #resume(tid: number, errorNumber: number): void {
    clearTimeout(this.#delayed.get(tid));
    this.#delayed.delete(tid);
    this.#send(encodeResume(tid, errorNumber));
  }

  #send(command: Buffer): void {
    if (this.#child.stdin?.writable) this.#child.stdin.write(command);
  }
}
