// Samples the memory of pods, and kills the containers that exceed a limit (../../core/memory-limits.ts).
//
// S1. A container's mark exists before it is killed, so its exit is recorded as OOMKilled, also by a later runtime.
import { mkdirSync, statfsSync } from "node:fs";
import { attempt } from "@lenj/base";
import { headroomOf, type LimitedPod, type PodMemory, planKills, sampleIntervalMs } from "../../core/memory-limits.js";
import { sigkill } from "../../core/stop-signal.js";
import { findShimmed, signalShimmed } from "../launcher/shim-processes.js";
import { type Layout, oomMark, pidFile } from "../state/layout.js";
import { ContainerProcesses } from "./container-processes.js";

export interface SampledPod extends LimitedPod {
  /** The mount points of its /dev/shm and of its emptyDir volumes in memory. */
  readonly memoryMounts: readonly string[];
}

interface PodState {
  pod: SampledPod;
  dueMs: number;
  /** It has started a container or has grown recently. */
  activeUntilMs: number;
  /** Page tables are not walked again before then. */
  measureAfterMs: number;
  /** The page faults and file bytes at the time of `used`. */
  activity: string;
  used: PodMemory;
  /** The fewest bytes in `memoryMounts` since the pod has had only its current container, which is charged for all above that. */
  baseFileBytes: number;
}

const activeMs = { afterStart: 2_000, afterGrowth: 250 } as const;
const growthBytesMin = 2 ** 20;
/** Walking page tables takes at most a tenth of the time, unless that would pause it for longer. */
const [measurePauseFactor, measurePauseMsMax] = [10, 500];

export class MemorySampler {
  readonly #processes = new ContainerProcesses();
  #pods = new Map<string, PodState>();
  readonly #firstProcesses = new Map<string, { pid: number; shimPID: number }>();

  constructor(private readonly layout: Layout) {}

  watch(pods: readonly SampledPod[]): void {
    const ids = pods.flatMap(({ containers }) => containers.map(({ id }) => id));
    this.#processes.watch(ids);
    for (const id of this.#firstProcesses.keys()) if (!ids.includes(id)) this.#firstProcesses.delete(id);
    this.#pods = new Map(pods.map((pod) => [pod.id, nextState(pod, this.#pods.get(pod.id))]));
  }

  /** Samples the pods that are due. Returns the time until the next one is. */
  sample(): number {
    const nowMs = performance.now();
    const states = [...this.#pods.values()];
    this.#processes.discover();
    for (const state of states.filter(({ dueMs }) => dueMs <= nowMs + 1)) {
      this.#samplePod(state, nowMs);
      const intervalMs = sampleIntervalMs(headroomOf(state.pod, state.used), nowMs < state.activeUntilMs);
      state.dueMs = (Math.floor((nowMs + 1) / intervalMs) + 1) * intervalMs;
    }
    return Math.min(...states.map(({ dueMs }) => dueMs)) - performance.now();
  }

  /** One measurement of a pod that is not being sampled. */
  static measure(layout: Layout, pod: SampledPod): PodMemory {
    const sampler = new MemorySampler(layout);
    try {
      sampler.watch([pod]);
      sampler.#processes.discover();
      return sampler.#usage(nextState(pod, undefined), fileBytesOf(pod), true);
    } finally {
      sampler.#processes.close();
    }
  }

  #samplePod(state: PodState, nowMs: number): void {
    const { pod } = state;
    for (const { id } of pod.containers.filter((one) => !this.#firstProcesses.has(one.id))) {
      state.activeUntilMs = nowMs + activeMs.afterStart;
      const first = findShimmed(pidFile(this.layout, id));
      if (first === undefined) continue;
      this.#firstProcesses.set(id, first);
      this.#processes.add(id, first.pid);
    }
    const fileBytes = fileBytesOf(pod);
    const activity = pod.containers.map(({ id }) => this.#processes.faultsOf(id)).join() + fileBytes;
    if (activity === state.activity) return;
    state.baseFileBytes = Math.min(state.baseFileBytes, fileBytes);
    let used = this.#usage(state, fileBytes, false);
    if (headroomOf(pod, used) < 0) {
      if (nowMs < state.measureAfterMs) return;
      const startedMs = performance.now();
      used = this.#usage(state, fileBytes, true);
      state.measureAfterMs = performance.now() + Math.min(measurePauseFactor * (performance.now() - startedMs), measurePauseMsMax);
    }
    if (used.totalBytes > state.used.totalBytes + growthBytesMin)
      state.activeUntilMs = Math.max(state.activeUntilMs, nowMs + activeMs.afterGrowth);
    Object.assign(state, { activity, used });
    for (const id of planKills(pod, used)) this.#kill(id);
  }

  #usage({ pod, baseFileBytes }: PodState, fileBytes: number, isExact: boolean): PodMemory {
    const isAlone = pod.containers.length === 1;
    const own = pod.containers.map(
      ({ id }) => [id, isExact ? this.#processes.measure(id, isAlone) : this.#processes.estimate(id)] as const,
    );
    return {
      containers: new Map(own.map(([id, bytes]) => [id, bytes + (isAlone ? fileBytes - baseFileBytes : 0)])),
      totalBytes: own.reduce((sum, [, bytes]) => sum + bytes, fileBytes),
    };
  }

  /** The other processes end with the first, as with memory.oom.group. */
  #kill(id: string): void {
    const first = this.#firstProcesses.get(id);
    if (first === undefined) return;
    attempt(() => mkdirSync(oomMark(this.layout, id))); // It exists, or the container has been cleaned up.
    signalShimmed(first, sigkill);
  }
}

function nextState(pod: SampledPod, before: PodState | undefined): PodState {
  if (before !== undefined && JSON.stringify(pod) === JSON.stringify(before.pod)) return before;
  const idsOf = ({ containers }: SampledPod): string => containers.map(({ id }) => id).join();
  const baseFileBytes = before !== undefined && idsOf(before.pod) === idsOf(pod) ? before.baseFileBytes : fileBytesOf(pod);
  return {
    pod,
    dueMs: 0,
    activeUntilMs: 0,
    measureAfterMs: 0,
    activity: "",
    used: { containers: new Map(), totalBytes: 0 },
    baseFileBytes,
  };
}

const fileBytesOf = ({ memoryMounts }: SampledPod): number =>
  memoryMounts.reduce((sum, path) => {
    const { blocks = 0, bfree = 0, bsize = 0 } = attempt(() => statfsSync(path)) ?? {};
    return sum + (blocks - bfree) * bsize;
  }, 0);
