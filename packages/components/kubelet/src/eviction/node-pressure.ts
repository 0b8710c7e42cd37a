// The eviction manager: sets pressure conditions, removes unused images, and evicts the pod that most exceeds its requests.
//
// Owns:  the node's pressure conditions and the monitoring loop.
// E1. Under pressure, one pod at a time: the next one goes only after the last has ended and what it held was counted again.
// E2. For a full disk images go first, and pods only if that was not enough.
// E3. Below a soft threshold the node has pressure at once, and pods go for it only when that lasts.
// Source: pkg/kubelet/eviction/eviction_manager.go.
import { type Clock, type Logger, Notifier, pollUntil, type TaskGroup } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { NodeMeter } from "../node/node-meter.js";
import { isCriticalPod, podKey, podUID } from "../pods/core/identity.js";
import type { PodVerdict } from "../pods/core/status.js";
import {
  chooseVictim,
  type EvictionReport,
  evictionReport,
  notePressures,
  noteShortages,
  type Pressure,
  type Shortage,
  type SoftEviction,
  shortages,
} from "./core/eviction.js";
import { brokenStorageLimit, hasStorageLimit } from "./core/storage-limits.js";
import type { EvictionThresholds } from "./core/thresholds.js";

export interface EvictablePod {
  readonly pod: corev1.Pod;
  readonly stage: "running" | "stopping" | "stopped";
  /** It has stopped, and its volumes are gone. */
  readonly isCleaned: boolean;
  stop(options: { readonly verdict: PodVerdict; readonly graceSeconds: number }): void;
}

export interface NodePressureOptions {
  readonly meter: NodeMeter;
  readonly thresholds: EvictionThresholds;
  readonly soft: SoftEviction;
  /** How long a pressure condition is kept after it was last observed. */
  readonly transitionMs: number;
  /** Interval between checks while there is no pressure; undefined: check only after `wake`. */
  readonly intervalMs: number | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pods: () => readonly EvictablePod[];
  /** The runtime still has containers of the pod, with their files. */
  readonly hasRemains: (uid: string) => boolean;
  /** Removes all unused images. */
  readonly removeImages: (signal: AbortSignal) => Promise<void>;
  readonly onChange: () => void;
  readonly warnNode: (reason: string, message: string) => void;
  readonly warnPod: (pod: corev1.Pod, reason: string, report: EvictionReport) => void;
  /** With upstream's name of the eviction signal. */
  readonly onEvicted?: ((signal: string) => void) | undefined;
}

const evictionSignals: Readonly<Record<Shortage["resource"], string>> = {
  memory: "memory.available",
  "ephemeral-storage": "nodefs.available",
  inodes: "nodefs.inodesFree",
  pids: "pid.available",
};

const busyIntervalMs = 10_000;
/** Hard thresholds leave no time. Upstream: immediateEvictionGracePeriodSeconds. */
const hardGraceSeconds = 1;
const endedWithinMs = 30_000;

export class NodePressure {
  readonly #changed = new Notifier();
  #seen: ReadonlyMap<Pressure, number> = new Map();
  /** Below soft thresholds. */
  #lasting: ReadonlyMap<Shortage["resource"], number> = new Map();

  constructor(readonly options: NodePressureOptions) {}

  has(pressure: Pressure): boolean {
    return this.#seen.has(pressure);
  }

  /** Signals that pod usage may have changed. Only a node that does not poll needs this. */
  wake(): void {
    if (this.options.intervalMs === undefined) this.#changed.notify();
  }

  start(tasks: TaskGroup): void {
    const { clock, logger, intervalMs } = this.options;
    tasks.run("node pressure", async (signal) => {
      while (!signal.aborted) {
        let isEvicted = false;
        try {
          isEvicted = await this.#check(signal);
        } catch (error) {
          if (signal.aborted) return;
          logger.warn("Failed to get the node's resource usage", { error: (error as Error).message });
        }
        if (!isEvicted) await this.#changed.wait(clock, this.#seen.size > 0 ? busyIntervalMs : intervalMs, signal);
      }
    });
  }

  /** True when a pod was evicted: there may be more to do at once (E1). */
  async #check(signal: AbortSignal): Promise<boolean> {
    const { removeImages, warnNode } = this.options;
    const found = await this.#look();
    if (await this.#endGreedy(signal)) return true;
    const worst = found[0];
    if (worst === undefined) return false;
    warnNode("EvictionThresholdMet", `Attempting to reclaim ${worst.resource}`);
    if (worst.resource === "ephemeral-storage" || worst.resource === "inodes") {
      await removeImages(signal);
      if ((await this.#look()).length === 0) return false;
    }
    return this.#evict(worst, signal);
  }

  /** Evicts pods that exceed their ephemeral storage limits, regardless of free disk space. */
  async #endGreedy(signal: AbortSignal): Promise<boolean> {
    const limited = this.#running().filter(({ pod }) => hasStorageLimit(pod) && !isCriticalPod(pod));
    if (limited.length === 0) return false;
    const uses = await this.options.meter.pods();
    const ending = limited.flatMap((worker) => {
      const used = uses.get(podUID(worker.pod));
      const broken = used && brokenStorageLimit(worker.pod, used);
      if (broken === undefined) return [];
      const [evictionSignal, message] = broken;
      this.options.onEvicted?.(evictionSignal);
      return this.#end(worker, { reason: "Evicted", message }, signal);
    });
    return (await Promise.all(ending)).length > 0;
  }

  #running(): readonly EvictablePod[] {
    return this.options.pods().filter(({ stage }) => stage === "running");
  }

  /** What pods have to go for now, memory first because its lack kills at random, and hard thresholds before soft ones. */
  async #look(): Promise<(Shortage & { readonly isSoft: boolean })[]> {
    const { meter, thresholds, soft, clock, transitionMs, onChange } = this.options;
    const supply = await meter.supply();
    const nowMs = clock.monotonicMs();
    const hard = shortages(supply, thresholds);
    const mild = shortages(supply, soft.thresholds);
    const before = [...this.#seen.keys()].join();
    this.#seen = notePressures(this.#seen, [...hard, ...mild], nowMs, transitionMs);
    if ([...this.#seen.keys()].join() !== before) onChange();
    this.#lasting = noteShortages(this.#lasting, mild, nowMs);
    const lasted = mild.filter(({ resource }) => nowMs - (this.#lasting.get(resource) ?? nowMs) >= soft.graceMs[resource]);
    const due = [...hard.map((shortage) => ({ ...shortage, isSoft: false })), ...lasted.map((shortage) => ({ ...shortage, isSoft: true }))];
    return due.sort((left, right) => Number(right.resource === "memory") - Number(left.resource === "memory"));
  }

  async #evict({ isSoft, ...shortage }: Shortage & { readonly isSoft: boolean }, signal: AbortSignal): Promise<boolean> {
    const { meter, logger, soft } = this.options;
    const uses = await meter.pods();
    const candidates = this.#running().map((worker) => ({ pod: worker.pod, used: uses.get(podUID(worker.pod)), worker }));
    const victim = chooseVictim(candidates, shortage.resource);
    const worker = candidates.find(({ pod }) => pod === victim?.pod)?.worker;
    if (victim === undefined || worker === undefined) {
      logger.warn("Eviction threshold is met, but no pod can be evicted", { ...shortage });
      return false;
    }
    const { message, annotations } = evictionReport(shortage, victim);
    const graceSeconds = Math.min(soft.podGraceSecondsMax, worker.pod.spec?.terminationGracePeriodSeconds ?? 30);
    const verdict = { reason: "Evicted", message, disruption: message, ...(annotations && { annotations }) };
    this.options.onEvicted?.(evictionSignals[shortage.resource]);
    await this.#end(worker, verdict, signal, isSoft ? Math.max(graceSeconds, hardGraceSeconds) : hardGraceSeconds);
    return true;
  }

  /** E1. */
  async #end(
    worker: EvictablePod,
    report: PodVerdict & EvictionReport,
    signal: AbortSignal,
    graceSeconds = hardGraceSeconds,
  ): Promise<void> {
    const { annotations: _, ...verdict } = report;
    const { clock, logger, warnPod, hasRemains } = this.options;
    logger.info("Evicting a pod", { pod: podKey(worker.pod), because: verdict.message });
    warnPod(worker.pod, verdict.reason, report);
    worker.stop({ verdict, graceSeconds });
    const timeoutMs = graceSeconds * 1000 + endedWithinMs;
    await pollUntil(() => worker.isCleaned && !hasRemains(podUID(worker.pod)), { clock, signal, intervalMs: 1_000, timeoutMs });
  }
}
