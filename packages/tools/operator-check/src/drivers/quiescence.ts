// Lets the operator and the cluster take turns until neither has anything left to do.
//
// Q1. The operator is idle if no request is pending, no traffic passes and none of its threads can run. Without /proc, a longer pause in
//     the traffic stands in for the threads.
// Q2. Only time in which the operator is idle counts as silence, so a busy host makes a run slower but does not change its outcome.
// Q3. Where it can, silence is skipped instead of waited for. The cluster's time then advances by as much as the operator's.
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type { corev1 } from "@lenj/proto/k8s";
import type { Thread } from "../clock/drivers/operator-clock.js";
import { LoopDetector } from "../core/loop-detector.js";
import { Silence } from "../core/silence.js";
import type { Update } from "../core/trace.js";
import type { Operator } from "./operator.js";
import { canObserveThreads } from "./operator-process.js";

export interface Patience {
  /** The silence after which the wait ends. */
  readonly quietMs: number;
  /** Replaces it, if it is longer and the operator's clock can skip. */
  readonly skipMs?: number | undefined;
  readonly skips?: keyof typeof skipShares;
  /** A wait in real time throws OutOfBudgetError at this wall-clock time. */
  readonly deadlineMs?: number | undefined;
  /** Ends the wait earlier. It is asked only when nothing moves. */
  readonly isDone?: (silenceMs: number) => boolean | Promise<boolean>;
  /** The wait is for all silence together, and progress does not prolong it. */
  readonly isTotal?: boolean;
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

export class OutOfBudgetError extends Error {}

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
/** Long enough that a Job of fake pods finishes meanwhile, however quickly the operator starts. */
const downtimeMs = 3_000;
const crashesMax = 4;
/** A step that exceeds its timeout in fewer rounds of changes is slow rather than endless. */
const roundsMin = 30;
/**
 * A skip goes to the next timeout, but at least this share of the silence so far, because runtimes have frequent timers of their own.
 * A periodic timer fires only once in a skip, so an operator that counts its attempts or sleeps needs exact steps.
 */
const skipShares = { coarse: 1 / 2, usual: 1 / 4, exact: 0 };
/** A leader must renew its lock in time. */
const skipMsMax = { usual: 120_000, withLock: 5_000 };
/** A short timer just after a write passes in real time, so that a loop behind a rate limiter keeps its rate. */
const shortTimerMsMax = 250;
const shortTimersMsMax = 10_000;
/** During a longer wait in real time, another run may start. */
const longWaitMsMin = 20_000;

interface Observation {
  isRunnable: boolean;
  cpuMs: number;
  pending: number;
  activity: number;
  readonly threads: Thread[];
}

/** The counters of one wait, in milliseconds. */
interface Wait {
  readonly silence: Silence;
  /** How far the cluster has advanced since the last change. */
  clusterMs: number;
  /** Skipped by the operator, but not yet by the cluster. */
  owedMs: number;
  /** Real silence since the operator's last request. */
  realMs: number;
  /** All silence since then. */
  delayMs: number;
  /** The last skip, if it was too long to tell when a request became due. */
  blurMs: number;
  totalMs: number;
  shortTimersMs: number;
}

export class Quiescence {
  /** The longest silence after which something still happened. */
  silenceMsMax = 0;
  /** The longest silence after which the operator sent a request. */
  delayMsMax = 0;
  /** What kept changing during the last wait. */
  drift: readonly Update[] = [];
  /** A fault keeps the operator from restarting. */
  isDown = false;

  constructor(
    readonly operator: Operator,
    readonly signal: AbortSignal,
    readonly onLongWait: () => void,
  ) {}

  /** Awaits work that may need the cluster's time to pass. `onIdle` learns for how long the operator has been idle meanwhile. */
  async drive<T>(work: Promise<T>, onIdle?: (idleMs: number) => Promise<void>): Promise<T> {
    const over = Promise.allSettled([work]);
    for (let idleMs = 0; (await Promise.race([over, sleep(pollMsMax, undefined, { signal: this.signal })])) === undefined;) {
      // A webhook call must not time out in virtual time while the operator waits for a CPU.
      const { isRunnable, threads } = this.#observe();
      if ((await this.operator.clock.endOverdueWaits(threads)) || isRunnable) continue;
      idleMs += pollMsMax;
      await this.operator.testbed.advance(Math.min(idleMs / 10, 250));
      await onIdle?.(idleMs);
    }
    return work;
  }

  /** Returns whether `isDone` ended the wait. */
  async settle(patience: Patience): Promise<boolean> {
    const { operator } = this;
    const { recorder, testbed, check, clock } = operator;
    const { quietMs, skipMs = 0, isDone, isBrief = false, isTotal = false } = patience;
    operator.loops = new LoopDetector();
    const silence = new Silence();
    const wait: Wait = { silence, clusterMs: 0, owedMs: 0, realMs: 0, delayMs: 0, blurMs: 0, totalMs: 0, shortTimersMs: 0 };
    const timeoutAtMs = performance.now() + check.timeoutMs + quietMs;
    let [progress, requestCount, rounds] = [recorder.progress, operator.requestCount, 0];
    for (;;) {
      this.#count(wait, await this.#awaitIdle(), true);
      const waitMs = clock.problem === undefined ? Math.max(quietMs, skipMs) : quietMs;
      if (requestCount !== operator.requestCount) {
        this.delayMsMax = Math.max(this.delayMsMax, wait.delayMs - wait.blurMs);
        [wait.delayMs, wait.blurMs, wait.realMs, requestCount] = [0, 0, 0, operator.requestCount];
      }
      if (progress !== recorder.progress || recorder.updates.length > 0) {
        if (silence.onRound(recorder.updates.splice(0), progress !== recorder.progress, waitMs)) rounds++;
        [wait.clusterMs, progress] = [0, recorder.progress];
        this.silenceMsMax = Math.max(this.silenceMsMax, silence.endedMsMax);
        if (rounds > roundsMin && (isTotal || performance.now() > timeoutAtMs))
          throw new UnsettledError(`${recorder.lastChanged} keeps changing`, recorder.lastChanged);
      }
      if (await this.restartIfDown()) continue;
      if (wait.clusterMs > 0 && (await isDone?.(silence.ms))) return true;
      const isClusterQuiet = wait.clusterMs >= (isBrief || !testbed.isVirtual ? turnMs : this.#clusterQuietMs());
      const remainingMs = waitMs - (isTotal ? wait.totalMs : silence.ms);
      if (wait.owedMs > 0 || !isClusterQuiet) {
        const durationMs = wait.owedMs || Math.min(wait.clusterMs + turnMs, 10 * turnMs);
        await testbed.advance(durationMs);
        [wait.clusterMs, wait.owedMs] = [wait.clusterMs + durationMs, 0];
      } else if (remainingMs <= 0) {
        this.drift = silence.drift;
        return false;
      } else if (!(await this.#skip(wait, remainingMs, skipShares[patience.skips ?? "usual"])))
        await this.#pause(wait, remainingMs, patience.deadlineMs);
    }
  }

  #count(wait: Wait, durationMs: number, isReal: boolean): void {
    wait.silence.ms += durationMs;
    wait.delayMs += durationMs;
    wait.totalMs += durationMs;
    if (isReal) wait.realMs += durationMs;
  }

  async #pause(wait: Wait, remainingMs: number, deadlineMs = Number.POSITIVE_INFINITY): Promise<void> {
    const { clock, check } = this.operator;
    if (clock.problem !== undefined && wait.silence.ms >= check.quietMs) {
      if (Date.now() >= deadlineMs) throw new OutOfBudgetError();
      if (remainingMs >= longWaitMsMin) this.onLongWait();
    }
    const pauseMs = Math.min(remainingMs, clock.skippedMs > 0 ? pollMsMax : Math.min(50 + wait.silence.ms / 2, 500));
    await sleep(pauseMs, undefined, { signal: this.signal });
    this.#count(wait, pauseMs, true);
  }

  /** Returns false if the time must pass for real. */
  async #skip(wait: Wait, remainingMs: number, share: number): Promise<boolean> {
    const { clock, leader, hasStrictLock, check, lastWriteMs } = this.operator;
    if (clock.problem !== undefined || leader === undefined) return false;
    const before = { ...leader.process.observeUsage(), activity: leader.proxy.activity };
    const { threads } = before;
    if (await clock.probe(threads)) return true;
    if (clock.hasOtherConnection(threads, leader.proxy.port) && wait.realMs < check.quietMs) return false;
    const timerMs = clock.remainingMs(threads);
    if (timerMs < shortTimerMsMax && performance.now() - lastWriteMs < shortTimerMsMax && wait.shortTimersMs < shortTimersMsMax) {
      const pauseMs = Math.max(timerMs, 1);
      await sleep(pauseMs, undefined, { signal: this.signal });
      wait.shortTimersMs += pauseMs + pollMsMin;
      return true;
    }
    // A request that is still in a socket would time out.
    await nextTurn();
    await nextTurn();
    const after = leader.process.observeUsage();
    if (after.isRunnable || leader.proxy.pending > 0 || leader.proxy.activity !== before.activity || after.cpuMs !== before.cpuMs)
      return true;
    const limitMs = Math.min(remainingMs, hasStrictLock ? skipMsMax.withLock : skipMsMax.usual);
    const seconds = Math.ceil(Math.min(limitMs, Math.max(timerMs, wait.delayMs * share, wait.silence.ms * share, 1)) / 1_000);
    clock.skip(after.threads, seconds);
    if (clock.problem !== undefined) return true;
    wait.blurMs = seconds * 1_000 > Math.max(timerMs, wait.delayMs * share) + 1_000 ? seconds * 1_000 : 0;
    this.#count(wait, seconds * 1_000, false);
    wait.owedMs = seconds * 1_000;
    await clock.endOverdueWaits(after.threads);
    return true;
  }

  /** Starts a replica, and waits for its first request and its webhooks. */
  async start(prepare?: Parameters<Operator["start"]>[0]): Promise<void> {
    const { operator } = this;
    const { timeoutMs } = operator.check;
    await this.drive(operator.start(prepare));
    const replica = operator.leader;
    for (let waitedMs = 0; replica !== undefined && replica === operator.leader; await operator.reap()) {
      if (replica.hasConnected && (await replica.setup.isReady())) return;
      const { isRunnable, cpuMs, threads } = replica.process.observeUsage();
      if (waitedMs + cpuMs > timeoutMs)
        throw operator.failure(
          replica.hasConnected
            ? `The operator's webhook server did not listen within ${timeoutMs / 1_000} s. Check its port and certificate directory, or set \`webhooks: false\`.`
            : `The operator did not connect to the cluster within ${timeoutMs / 1_000} s. It must use the kubeconfig that KUBECONFIG names.`,
        );
      await sleep(pollMsMax, undefined, { signal: this.signal });
      await operator.clock.endOverdueWaits(threads);
      if (replica.hasConnected) await operator.testbed.advance(pollMsMax);
      if (!isRunnable) waitedMs += pollMsMax;
    }
  }

  async restartIfDown(): Promise<boolean> {
    const { operator } = this;
    await operator.reap();
    if (operator.leader !== undefined || this.isDown) return false;
    if (operator.crashCount >= crashesMax) throw new UnsettledError("The operator keeps exiting");
    await operator.testbed.advance(downtimeMs);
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

  #observe(): Observation {
    const total: Observation = { isRunnable: false, cpuMs: 0, pending: 0, activity: 0, threads: [] };
    for (const { process, proxy } of this.operator.replicas) {
      const { isRunnable, cpuMs, threads } = process.observeUsage();
      total.threads.push(...threads);
      total.isRunnable ||= isRunnable;
      total.cpuMs += cpuMs;
      total.pending += proxy.pending;
      total.activity += proxy.activity;
    }
    return total;
  }

  /** Returns for how long the operator was seen to be silent. */
  async #awaitIdle(): Promise<number> {
    const { loops, testbed, clock } = this.operator;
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
          if (!(await clock.endOverdueWaits(now.threads))) return Math.max(pollMs, spinMs);
          pollMs = pollMsMin / 2;
        } else await testbed.advance(Math.ceil(pollMs));
      } else if (pollMs === pollMsMax) await clock.endOverdueWaits(now.threads);
      last = now;
    }
  }
}
