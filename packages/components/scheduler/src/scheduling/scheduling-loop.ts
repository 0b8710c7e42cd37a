// Takes pods from the queue one at a time, decides, and writes the decision: a binding, or why there is none.
//
// B1. Decisions are made one after the other on a cache that counts what was decided before; everything is written concurrently.
// B2. A decision whose binding fails is undone in the cache and the pod is tried again.
// The loop waits only for the queue, for bindings when too many are under way (see #untilWoken), and for extenders.
import { abortable, type Clock, delay, type Logger, messageOf, type Random, TaskGroup } from "@lenj/base";
import { type ApiClient, type InformerFactory, objectName } from "@lenj/client";
import type { Emulation } from "@lenj/component-base/emulation";
import type { corev1 } from "@lenj/proto/k8s";
import type { Change, ClusterEvent, PreemptionPlan, Preparation, Rejection, Release } from "@lenj/scheduler-framework";
import {
  chooseNode,
  choosePreemption,
  FilterCache,
  type Filtered,
  filterNodes,
  findPreemptions,
  formatFitMessage,
  formatPreemptionMessage,
  type NodeInfo,
  type NodeSnapshot,
  type PlacedPod,
  type PluginScores,
  placePod,
  preemptionFailures,
  preemptionObstacle,
  type QueuedPod,
  Ranking,
  reportCycle,
  SchedulingQueue,
  type SchedulingQueueOptions,
} from "@lenj/scheduler-framework";
import { ClusterCache } from "@lenj/scheduler-framework/cache";
import type { Profile } from "@lenj/scheduler-framework/config";
import type { Registry } from "prom-client";
import { AttemptJournal } from "./attempt-journal.js";
import { Binder } from "./binder.js";
import { deleteClaim, writeClaim } from "./claim-writer.js";
import type { RecordEvent } from "./event-writer.js";
import type { Extender } from "./extender.js";
import { Extenders } from "./extenders.js";
import { SchedulerMetrics } from "./metrics.js";
import { Preemptor } from "./preemptor.js";
import { createResourceMetrics } from "./resource-metrics.js";
import { StatusReporter } from "./status-reporter.js";

export interface SchedulingLoopOptions {
  readonly client: ApiClient;
  readonly informers: InformerFactory;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Registry;
  readonly recordEvent: RecordEvent;
  /** At least one. */
  readonly profiles: readonly Profile[];
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  readonly emulation?: Emulation | undefined;
  readonly extenders?: readonly Extender[];
}

const unschedulableMaxMs = 300_000;
/** Decisions are made this long in one go. */
const BUSY_MAX_MS = 20;

export class SchedulingLoop {
  readonly journal: AttemptJournal;
  readonly #cache: ClusterCache;
  readonly #queue: SchedulingQueue;
  readonly #preemptor: Preemptor;
  readonly #binder: Binder;
  readonly #reporter: StatusReporter;
  readonly #extenders: Extenders;
  readonly #ranking = new Ranking();
  readonly #filterCache = new FilterCache();
  readonly #bindings = new TaskGroup();
  readonly #metrics: SchedulerMetrics;
  #wake: (() => void) | undefined;
  #startOffset = 0;

  constructor(readonly options: SchedulingLoopOptions) {
    const { clock, informers, metrics, profiles, initialBackoffMs, maxBackoffMs } = options;
    const names = profiles.map(({ schedulerName }) => schedulerName);
    const onIncoming: SchedulingQueueOptions["onIncoming"] = (place, cause) => this.#metrics.onIncoming(place, cause);
    const isGated = (pod: corev1.Pod): boolean =>
      this.#profileOf(pod).plugins.some((plugin) => plugin.preEnqueue?.(pod, this.#cache.devices) !== undefined);
    this.#queue = new SchedulingQueue({
      clock,
      pluginsOf: (pod) => this.#profileOf(pod).plugins,
      view: () => this.#cache.snapshot(),
      isGated,
      initialBackoffMs,
      maxBackoffMs,
      unschedulableMaxMs,
      onIncoming,
    });
    this.#cache = new ClusterCache(informers, new Set(names), {
      onUnassignedPod: (key, pod) => this.#touch(() => this.#queue.put(key, pod)),
      onPodGone: (key) => this.#touch(() => this.#queue.remove(key)),
      onEvent: (event, change) => this.#touch(() => this.#onEvent(event, change)),
    });
    this.journal = new AttemptJournal(clock);
    this.#extenders = new Extenders(options.extenders ?? [], options.logger);
    const onFailure = (queued: QueuedPod, message: string): void => this.#reportError(queued, message);
    this.#binder = new Binder({ ...options, cache: this.#cache, onFailure });
    this.#reporter = new StatusReporter({ ...options, podOf: (key) => this.#cache.pod(key) });
    const onSettled = (key: string, hasFailed: boolean): void => this.#touch(() => this.#queue.onPreempted(key, hasFailed));
    this.#preemptor = new Preemptor({ ...options, cache: this.#cache, onSettled, cancelBinding: (pod) => this.#binder.cancel(pod) });
    this.#metrics = new SchedulerMetrics(metrics, this.#queue);
  }

  get hasSynced(): boolean {
    return this.#cache.hasSynced;
  }

  /** What the pods of the cluster ask for, counted whenever somebody asks. */
  resourceMetrics(): Registry {
    return createResourceMetrics(() => this.#cache.pods());
  }

  /** Runs until `signal` is aborted; rejects with its reason after all writes have ended. */
  async run(signal: AbortSignal): Promise<void> {
    await this.#cache.whenSynced(signal);
    this.#bindings.run("claims", async (stop) => {
      await this.#cache.devices.whenSynced(stop);
      this.#touch(() => this.#queue.checkGates());
    });
    const { clock } = this.options;
    let busySinceMs = clock.monotonicMs();
    try {
      for (;;) {
        signal.throwIfAborted();
        const queued = this.#queue.take();
        if (queued === undefined) await this.#untilWoken(signal, this.#queue.nextDueInMs());
        else await this.#schedule(queued).catch((error: unknown) => this.#fail(queued, error));
        while (this.#binder.isFull) await this.#untilWoken(signal);
        const isLong = clock.monotonicMs() - busySinceMs > BUSY_MAX_MS;
        // Bindings, watches and the lease have to get their turn beside a long queue.
        if (isLong && queued !== undefined) await delay(clock, 0, signal);
        if (isLong || queued === undefined) busySinceMs = clock.monotonicMs();
      }
    } finally {
      await this.#bindings.close();
      await this.#preemptor.close();
      await this.#reporter.close();
    }
  }

  #profileOf({ spec }: corev1.Pod): Profile {
    const { profiles } = this.options;
    const wanted = spec?.schedulerName ?? "default-scheduler";
    return profiles.find(({ schedulerName }) => schedulerName === wanted) ?? (profiles[0] as Profile);
  }

  async #schedule(queued: QueuedPod): Promise<void> {
    const { random, clock, emulation } = this.options;
    const { pod, key } = queued;
    if (this.#cache.pod(key)?.metadata?.deletionTimestamp !== undefined) {
      this.#recordFailure(queued, `skip schedule deleting pod: ${key}`);
      this.#queue.remove(key);
      return;
    }
    const { plugins, schedulerName, percentageOfNodesToScore } = this.#profileOf(pod);
    const placed = placePod(pod);
    const snapshot = { ...this.#cache.snapshot(), nowMs: clock.wallMs(), emulation };
    const startedMs = clock.monotonicMs();
    const isPlain = percentageOfNodesToScore === undefined && this.#extenders.all.length === 0;
    const ranked = isPlain ? this.#ranking.choose(placed, snapshot, plugins, random) : undefined;
    if (ranked !== undefined) {
      const seconds = (clock.monotonicMs() - startedMs) / 1_000;
      this.#metrics.onDecision("scheduled", schedulerName, seconds);
      // It filters and scores in one.
      this.#metrics.onExtensionPoint("Filter", schedulerName, seconds);
      this.journal.record(queued, plugins, this.#ranking.report(ranked.name));
      this.#place(queued, placed, ranked, snapshot);
      return;
    }
    const filter = (triesAll: boolean): Filtered => {
      const options = { percentage: percentageOfNodesToScore, cache: this.#filterCache, triesAll };
      const found = filterNodes(placed, snapshot, plugins, this.#startOffset, options);
      for (const { isError, plugin, reasons } of found.rejections.values())
        if (isError) throw new Error(`running "${plugin}" filter plugin: ${reasons.join()}`);
      return found;
    };
    let filtered = filter(false);
    let extra: ReadonlyMap<string, number> | undefined;
    if (filtered.feasible.length > 0 && this.#extenders.about(pod).length > 0) {
      filtered = await this.#extenders.filter(pod, filtered);
      // An extender refused the nominated node.
      if (filtered.feasible.length === 0 && filtered.evaluated === 1 && snapshot.nodes.length > 1)
        filtered = await this.#extenders.filter(pod, filter(true));
      if (filtered.feasible.length > 1) extra = await this.#extenders.prioritize(pod, filtered.feasible);
    }
    for (const { name, score, scoreError } of filtered.feasible.length > 1 ? plugins : []) {
      const error = score && scoreError?.(placed);
      if (error !== undefined) throw new Error(`running PreScore plugin "${name}": ${error}`);
    }
    const filteredMs = clock.monotonicMs();
    const columns: PluginScores[] = [];
    const node = chooseNode(placed, filtered.feasible, snapshot, plugins, random, extra, columns);
    this.journal.record(queued, plugins, reportCycle(filtered, columns, node?.name));
    const nowMs = clock.monotonicMs();
    const seconds = (nowMs - startedMs) / 1_000;
    const status = node === undefined ? "Unschedulable" : "Success";
    this.#metrics.onExtensionPoint("Filter", schedulerName, (filteredMs - startedMs) / 1_000, status);
    if (filtered.feasible.length > 1) this.#metrics.onExtensionPoint("Score", schedulerName, (nowMs - filteredMs) / 1_000);
    this.#metrics.onDecision(node === undefined ? "unschedulable" : "scheduled", schedulerName, seconds);
    if (node === undefined) {
      await this.#reject(queued, snapshot, filtered.rejections);
      return;
    }
    this.#startOffset = (this.#startOffset + filtered.evaluated) % snapshot.nodes.length;
    this.#place(queued, placed, node, snapshot);
  }

  #place(queued: QueuedPod, placed: PlacedPod, node: NodeInfo, snapshot: NodeSnapshot): void {
    const { plugins } = this.#profileOf(queued.pod);
    this.#cache.assume(placed, node.name);
    const preparations = plugins.flatMap((plugin) => plugin.prepare?.(placed, node, snapshot) ?? []);
    for (const { volumes, devices } of preparations) {
      this.#cache.volumes.take(volumes);
      if (devices !== undefined) this.#cache.devices.take(devices);
    }
    this.#bindings.run(`bind ${queued.key}`, (stop) => this.#bind(queued, node.name, preparations, stop));
  }

  /** A plugin could not decide, or an extender that has to be asked failed. */
  #fail(queued: QueuedPod, error: unknown): void {
    const { pod, key } = queued;
    const { schedulerName } = this.#profileOf(pod);
    const { message } = error as Error;
    this.#metrics.onDecision("error", schedulerName, 0);
    this.options.logger.warn("Failed to schedule pod", { pod: key, error });
    this.#queue.requeueFailed(key);
    this.#reportError(queued, message);
  }

  /** About the pod's latest version, which decides whether the event continues a series. */
  #recordFailure({ pod, key }: QueuedPod, message: string): void {
    this.options.recordEvent(this.#cache.pod(key) ?? pod, "FailedScheduling", message);
  }

  #reportError(queued: QueuedPod, message: string): void {
    const { pod } = queued;
    this.#recordFailure(queued, message);
    this.#cache.clearNomination(pod);
    this.#reporter.report(queued, message, null, "SchedulerError");
  }

  async #bind(queued: QueuedPod, node: string, preparations: readonly Preparation[], stop: AbortSignal): Promise<void> {
    const { pod, key, attempts } = queued;
    const { clock, recordEvent, logger } = this.options;
    const startedMs = clock.monotonicMs();
    const { schedulerName } = this.#profileOf(pod);
    const reporting = this.#reporter.withdraw(key);
    if (reporting !== undefined) await reporting;
    const isBound = await this.#binder.bind(queued, node, preparations, stop, (binding) => this.#extenders.bind(pod, binding));
    this.#metrics.onExtensionPoint("Bind", schedulerName, (clock.monotonicMs() - startedMs) / 1_000, isBound ? "Success" : "Error");
    if (isBound) {
      const nowMs = clock.monotonicMs();
      this.#queue.done(key);
      this.#metrics.onBound(queued, schedulerName, { seconds: (nowMs - startedMs) / 1_000, nowMs });
      logger.info("Bound pod", { verb: "bind", pod: key, node, attempts });
      recordEvent(pod, "Scheduled", `Successfully assigned ${key} to ${node}`);
    } else {
      if (this.#cache.pod(key)?.metadata?.uid === pod.metadata?.uid) this.#queue.requeueFailed(key);
      // The room that it had taken may do for others.
      this.#onEvent("PodDelete", { before: pod });
    }
    this.#wake?.();
  }

  async #reject(queued: QueuedPod, snapshot: NodeSnapshot, rejections: ReadonlyMap<string, Rejection>): Promise<void> {
    const { pod, key } = queued;
    const { remarks, plan, isHopeless } = await this.#postFilter(pod, snapshot, rejections);
    const message = formatFitMessage(snapshot.nodes.length, rejections, remarks);
    const rejectedBy = new Set([...rejections.values()].map((rejection) => rejection.plugin));
    if (isHopeless) this.#cache.clearNomination(pod);
    this.#queue.requeueRejected(key, rejectedBy, plan !== undefined || this.#preemptor.isEvictingFor(key));
    this.options.logger.info("Unable to schedule pod", { verb: "wait", pod: key, reason: message });
    this.#recordFailure(queued, message);
    if (plan !== undefined) {
      this.#metrics.onPreemption(plan.victims.length);
      this.#preemptor.preempt(queued, plan);
    }
    this.#reporter.report(queued, message, isHopeless ? null : plan?.node);
  }

  /** Deallocates claims and looks for victims. `isHopeless`: the room that was kept for the pod is free. */
  async #postFilter(
    pod: corev1.Pod,
    snapshot: NodeSnapshot,
    rejections: ReadonlyMap<string, Rejection>,
  ): Promise<{ readonly remarks: readonly string[]; readonly plan?: PreemptionPlan; readonly isHopeless?: boolean }> {
    const { clock } = this.options;
    const startedMs = clock.monotonicMs();
    const { plugins, schedulerName, isPreempting, candidates } = this.#profileOf(pod);
    const placed = placePod(pod);
    const releases = plugins.flatMap((plugin) => plugin.release?.(placed, snapshot, rejections) ?? []);
    for (const release of releases) this.#release(pod, release);
    const remarks = releases.map(({ message }) => message);
    if (!isPreempting || releases.some(({ isError }) => isError)) return { remarks, isHopeless: releases.length === 0 };
    const unhelpful = (reason: string): string[] => [...remarks, `preemption: ${reason}`];
    const obstacle = preemptionObstacle(pod, this.#preemptor.isUnderWay(pod, rejections));
    if (obstacle !== undefined) return { remarks: unhelpful(obstacle) };
    const search = { startOffset: this.#startOffset, cache: this.#filterCache, candidates };
    const plans = findPreemptions(placed, snapshot, rejections, plugins, this.#cache.budgets(), search);
    const seconds = (clock.monotonicMs() - startedMs) / 1_000;
    this.#metrics.onExtensionPoint("PostFilter", schedulerName, seconds, plans.length === 0 ? "Unschedulable" : "Success");
    if (plans.length === 0) {
      const reason = formatPreemptionMessage(snapshot.nodes.length, preemptionFailures(placed, snapshot, rejections, plugins));
      return { remarks: unhelpful(reason), isHopeless: true };
    }
    try {
      const plan = choosePreemption(await this.#extenders.preempt(pod, plans, snapshot));
      return plan === undefined ? { remarks: unhelpful("no candidate node for preemption") } : { remarks: [], plan };
    } catch (error) {
      return { remarks: [`preemption: ${messageOf(error)}`] };
    }
  }

  #release(pod: corev1.Pod, { write, deletion }: Release): void {
    const { client, logger } = this.options;
    const warn = (error: unknown): void => logger.warn("Failed to release claim", { pod: objectName(pod), error: messageOf(error) });
    if (write) this.#bindings.run("deallocate", (stop) => writeClaim(this.options, write, stop).catch(warn));
    if (deletion) this.#bindings.run("delete claim", (stop) => deleteClaim(client, deletion, stop).catch(warn));
  }

  #onEvent(event: ClusterEvent, change: Change): void {
    // The hints hear of a victim's deletion first: they decide whether the end of the preemption wakes the pod.
    this.#queue.onEvent(event, change);
    if (event === "PodDelete") this.#preemptor.onPodGone(change.before as corev1.Pod);
  }

  #touch(change: () => void): void {
    change();
    this.#wake?.();
  }

  /** Until a change, or until the time is over. */
  #untilWoken(signal: AbortSignal, dueInMs?: number): Promise<void> {
    return abortable(signal, (resolve) => {
      const timer = dueInMs === undefined ? undefined : this.options.clock.after(dueInMs, () => this.#wake?.());
      const end = (): void => {
        this.#wake = undefined;
        timer?.cancel();
        resolve();
      };
      this.#wake = end;
      return end;
    });
  }
}
