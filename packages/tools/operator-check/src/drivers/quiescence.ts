// Lets the operator and the cluster take turns until neither has anything left to do.
//
// Q1. The operator is idle if no request is pending, no traffic passes and none of its threads can run. Without /proc, a longer pause in
//     the traffic stands in for the threads.
// Q2. Only time in which the operator is idle counts as silence, so a busy host makes a run slower but does not change its outcome.
import { setTimeout as sleep } from "node:timers/promises";
import type { corev1 } from "@lenj/proto/k8s";
import { LoopDetector } from "../core/loop-detector.js";
import type { Operator } from "./operator.js";
import { canObserveThreads } from "./operator-process.js";

export interface Patience {
  /** The silence after which the wait ends. */
  readonly quietMs: number;
  /** Ends the wait earlier. It is asked only when nothing moves. */
  readonly isDone?: (silenceMs: number) => boolean | Promise<boolean>;
  /** The cluster's timers are not waited for. */
  readonly isBrief?: boolean;
}

/** The operator loops or keeps crashing, so the run cannot continue. */
export class UnsettledError extends Error {
  constructor(
    message: string,
    /** What loops. Undefined for crashes. */
    readonly subject?: string,
  ) {
    super(message);
  }
}

const pollMsMin = canObserveThreads ? 2 : 50;
const pollMsMax = 50;
/** Less CPU time between two observations is a runtime's housekeeping. */
const idleCPUMsMax = 0.5;
/** An operator that computes for this long without a request is treated as idle. */
const spinCPUMsMax = 2_000;
/** Virtual time without a change after which the cluster is settled: longer than the default grace period, or than a slow probe. */
const clusterQuietMs = { usual: 35_000, withUnreadyPod: 180_000 };
/** A step does not wait for a longer delay of a fake pod, because simulating it after every step would take minutes. */
const scriptedMsMax = 600_000;
const turnMs = 1_000;
const crashesMax = 4;
/** A step that exceeds its timeout in fewer rounds of changes is slow rather than endless. */
const roundsMin = 30;

export class Quiescence {
  /** The longest silence after which something still happened. */
  silenceMsMax = 0;
  /** A fault keeps the operator from restarting. */
  isDown = false;

  constructor(
    readonly operator: Operator,
    readonly signal: AbortSignal,
  ) {}

  /** Awaits work that may need the cluster's time to pass. `onIdle` learns for how long the operator has been idle meanwhile. */
  async drive<T>(work: Promise<T>, onIdle?: (idleMs: number) => Promise<void>): Promise<T> {
    const over = Promise.allSettled([work]);
    for (let idleMs = 0; (await Promise.race([over, sleep(pollMsMax, undefined, { signal: this.signal })])) === undefined; ) {
      // A webhook call must not time out in virtual time while the operator waits for a CPU.
      if (this.#observe().isRunnable) continue;
      idleMs += pollMsMax;
      await this.operator.testbed.advance(Math.min(idleMs / 10, 250));
      await onIdle?.(idleMs);
    }
    return work;
  }

  /** Returns whether `isDone` ended the wait. */
  async settle({ quietMs, isDone, isBrief = false }: Patience): Promise<boolean> {
    const { operator } = this;
    const { recorder, testbed, check } = operator;
    operator.loops = new LoopDetector();
    const deadlineMs = performance.now() + check.timeoutMs + quietMs;
    let [silenceMs, clusterMs, progress] = [0, 0, recorder.progress];
    for (let rounds = 0; ; ) {
      silenceMs += await this.#awaitIdle();
      if (progress !== recorder.progress) {
        this.silenceMsMax = Math.max(this.silenceMsMax, silenceMs);
        [silenceMs, clusterMs, progress] = [0, 0, recorder.progress];
        if (++rounds > roundsMin && performance.now() > deadlineMs)
          throw new UnsettledError(`${recorder.lastChanged} keeps changing`, recorder.lastChanged);
      }
      if (await this.restartIfDown()) continue;
      if (clusterMs > 0 && (await isDone?.(silenceMs))) return true;
      if (clusterMs < (isBrief || !testbed.isVirtual ? turnMs : this.#clusterQuietMs())) {
        const durationMs = Math.min(clusterMs + turnMs, 10 * turnMs);
        await testbed.advance(durationMs);
        clusterMs += durationMs;
      } else if (silenceMs >= quietMs) return false;
      else {
        const pauseMs = Math.min(quietMs - silenceMs, 50 + silenceMs / 2, 500);
        await sleep(pauseMs, undefined, { signal: this.signal });
        silenceMs += pauseMs;
      }
    }
  }

  /** Starts a replica, and waits for its first request and its webhooks. */
  async start(prepare?: Parameters<Operator["start"]>[0]): Promise<void> {
    const { operator } = this;
    const { timeoutMs } = operator.check;
    await this.drive(operator.start(prepare));
    const replica = operator.leader;
    for (let waitedMs = 0; replica !== undefined && replica === operator.leader; await operator.reap()) {
      if (replica.hasConnected && (await replica.setup.isReady())) return;
      const { isRunnable, cpuMs } = replica.process.observeUsage();
      if (waitedMs + cpuMs > timeoutMs)
        throw operator.failure(
          replica.hasConnected
            ? `The operator's webhook server did not listen within ${timeoutMs / 1_000} s. Check its port and certificate directory.`
            : `The operator did not connect to the cluster within ${timeoutMs / 1_000} s. It must use the kubeconfig that KUBECONFIG names.`,
        );
      await sleep(pollMsMax, undefined, { signal: this.signal });
      if (replica.hasConnected) await operator.testbed.advance(pollMsMax);
      if (!isRunnable) waitedMs += pollMsMax;
    }
  }

  async restartIfDown(): Promise<boolean> {
    const { operator } = this;
    await operator.reap();
    if (operator.leader !== undefined || this.isDown) return false;
    if (operator.crashCount >= crashesMax) throw new UnsettledError("The operator keeps exiting");
    await operator.testbed.advance(turnMs);
    await this.start();
    return true;
  }

  #clusterQuietMs(): number {
    const isUnready = ({ status, metadata }: corev1.Pod): boolean =>
      Boolean(metadata?.deletionTimestamp) ||
      (status?.phase === "Running" && status.containerStatuses?.some(({ ready, restartCount }) => !ready && !restartCount) === true);
    const hasUnreadyPod = this.operator.recorder.objects.some((object) => object.kind === "Pod" && isUnready(object as corev1.Pod));
    const scriptedMs = this.operator.check.pods.flatMap(({ readyAfterMs = 0, exit }) => [readyAfterMs, exit?.afterMs ?? 0]);
    return (
      Math.max(0, ...scriptedMs.filter((ms) => ms <= scriptedMsMax)) +
      (hasUnreadyPod ? clusterQuietMs.withUnreadyPod : clusterQuietMs.usual)
    );
  }

  #observe(): { isRunnable: boolean; cpuMs: number; pending: number; activity: number } {
    const total = { isRunnable: false, cpuMs: 0, pending: 0, activity: 0 };
    for (const { process, proxy } of this.operator.replicas) {
      const { isRunnable, cpuMs } = process.observeUsage();
      total.isRunnable ||= isRunnable;
      total.cpuMs += cpuMs;
      total.pending += proxy.pending;
      total.activity += proxy.activity;
    }
    return total;
  }

  /** Returns for how long the operator was seen to be silent. */
  async #awaitIdle(): Promise<number> {
    const { loops, testbed } = this.operator;
    let last = this.#observe();
    let spinMs = 0;
    for (let pollMs = pollMsMin; ; pollMs = Math.min(pollMs * 2, pollMsMax)) {
      await sleep(pollMs, undefined, { signal: this.signal });
      if (loops.found !== undefined) throw new UnsettledError(`The operator repeats "${loops.found}" in a hot loop`, "operator");
      const now = this.#observe();
      const isSilent = now.activity === last.activity;
      const isAsleep = !now.isRunnable && !last.isRunnable && now.cpuMs - last.cpuMs < idleCPUMsMax + pollMs / 20;
      spinMs = isSilent ? spinMs + now.cpuMs - last.cpuMs : 0;
      if (isSilent && (isAsleep || spinMs > spinCPUMsMax)) {
        if (now.pending === 0) {
          loops.onIdle();
          return Math.max(pollMs, spinMs);
        }
        await testbed.advance(Math.ceil(pollMs));
      }
      last = now;
    }
  }
}
