// Which pods a running Job makes and which it takes away. Pure. Source: pkg/controller/job/job_controller.go manageJob.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { compareByProgress } from "../../core/deletion-rank.js";
import { type Backoff, delayMs, indexBackoff } from "./backoff.js";
import { IndexSet, indexesOf, indexOf, isIndexed } from "./indexes.js";
import { type IndexedPod, waitsForEnd } from "./job-pods.js";
import { hasPlace, type Tally } from "./tally.js";

/** Pods made or deleted in one reconcile. */
const BURST_MAX = 500;

export interface PodsStep {
  readonly remove: readonly corev1.Pod[];
  /** One entry a pod. */
  readonly create: readonly (IndexedPod | undefined)[];
  readonly because: string;
  /** Pods are lacking, but may not be made before. */
  readonly waitMs?: number;
}

const nothing: PodsStep = { remove: [], create: [], because: "" };

export function planJobPods(job: batchv1.Job, tally: Tally, backoff: Backoff, nowMs: number): PodsStep {
  const { spec } = job;
  const { active, succeeded } = tally;
  if (spec?.suspend === true) return { ...nothing, remove: active.slice(0, BURST_MAX), because: "the job is suspended" };
  const parallelism = spec?.parallelism ?? 1;
  const oneIsEnough = succeeded > 0 ? active.length : parallelism;
  const wanted = spec?.completions === undefined ? oneIsEnough : Math.max(0, Math.min(parallelism, spec.completions - succeeded));
  const remove = surplusOf(job, active, active.length - wanted).slice(0, BURST_MAX);
  // Never both at once: what is too much goes first.
  if (remove.length > 0) return { ...nothing, remove, because: `${active.length} pods are active, ${wanted} desired` };
  const lacking = Math.min(wanted - active.length - (waitsForEnd(job) ? tally.terminating.length : 0), BURST_MAX);
  if (lacking <= 0) return nothing;
  const because = `${active.length} pods are active, ${wanted} desired`;
  const isLimitedByIndex = spec?.backoffLimitPerIndex !== undefined;
  const waitMs = isLimitedByIndex ? 0 : delayMs(backoff, nowMs);
  if (waitMs > 0) return { ...nothing, waitMs };
  if (!isIndexed(job)) return { ...nothing, because, create: Array.from({ length: lacking }, () => undefined) };
  const pending = pendingIndexes(job, tally, lacking).map((index) => ({ index, replaces: tally.waitingForSuccessor.get(index) }));
  const delays = pending.map(({ replaces }) => (isLimitedByIndex ? delayMs(indexBackoff(replaces), nowMs) : 0));
  const waits = delays.filter((delay) => delay > 0);
  return {
    ...nothing,
    because,
    create: pending.filter((_, position) => delays[position] === 0),
    ...(waits.length > 0 && { waitMs: Math.min(...waits) }),
  };
}

function pendingIndexes(job: batchv1.Job, tally: Tally, count: number): number[] {
  const ending = waitsForEnd(job) ? indexesOf(tally.terminating) : IndexSet.empty;
  const taken = [tally.succeededIndexes, tally.failedIndexes, ending].reduce((sum, set) => sum.union(set), indexesOf(tally.active));
  return taken.firstAbsent(count, job.spec?.completions ?? 0);
}

/** At least `count` pods, and every one whose number another has or the job does not know. */
function surplusOf(job: batchv1.Job, active: readonly corev1.Pod[], count: number): corev1.Pod[] {
  // The last of this order is the furthest: it keeps the number.
  const ordered = [...active].sort(compareByProgress);
  const keepers = new Map(ordered.map((pod) => [indexOf(pod), pod]));
  const misplaced = isIndexed(job) ? ordered.filter((pod) => !hasPlace(job, pod) || keepers.get(indexOf(pod)) !== pod) : [];
  const others = ordered.filter((pod) => !misplaced.includes(pod));
  return [...misplaced, ...others.slice(0, Math.max(0, count - misplaced.length))];
}
