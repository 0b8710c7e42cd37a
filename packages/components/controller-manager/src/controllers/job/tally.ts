// Where a Job stands: what its status has on record, and what its pods add to that. Pure.
//
// JT1. `status.uncountedTerminatedPods` names the pods whose end is known while they still carry the finalizer. A pod is in the counters
//      exactly when it is in neither: so each end counts once, however often anything is repeated or interrupted.
// Source: pkg/controller/job/job_controller.go syncJob, trackJobStatusAndRemoveFinalizers.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { isPodActive } from "../../core/pod-state.js";
import { IndexSet, indexesOf, indexOf, isIndexed } from "./indexes.js";
import { failuresBefore, finishedAtMs, isFailed, isTerminating, isTracked } from "./job-pods.js";
import { judgeFailure } from "./policies.js";

export interface Tally {
  readonly pods: readonly corev1.Pod[];
  readonly active: readonly corev1.Pod[];
  readonly terminating: readonly corev1.Pod[];
  /** With the finalizer, by index. */
  readonly tracked: readonly corev1.Pod[];
  /** On record as ended, by uid, but not in the counters yet. */
  readonly uncounted: { readonly succeeded: ReadonlySet<string>; readonly failed: ReadonlySet<string> };
  /** Ends so far, on record or not. */
  readonly succeeded: number;
  readonly failed: number;
  readonly succeededIndexes: IndexSet;
  readonly failedIndexes: IndexSet;
  /** By index: failed pods that wait for their successor, which takes their count over. */
  readonly waitingForSuccessor: ReadonlyMap<number, corev1.Pod>;
}

export function tallyOf(job: batchv1.Job, pods: readonly corev1.Pod[]): Tally {
  const { spec, status } = job;
  const completions = spec?.completions ?? 0;
  const tracked = pods.filter(isTracked).sort((a, b) => (indexOf(a) ?? -1) - (indexOf(b) ?? -1));
  const uncounted = {
    succeeded: new Set(status?.uncountedTerminatedPods?.succeeded),
    failed: new Set(status?.uncountedTerminatedPods?.failed),
  };
  const valid = tracked.filter((pod) => hasPlace(job, pod));
  const succeededPods = valid.filter((pod) => pod.status?.phase === "Succeeded");
  const failedPods = valid.filter((pod) => isFailed(job, pod));
  const succeededIndexes = IndexSet.parse(status?.completedIndexes, completions).union(
    isIndexed(job) ? indexesOf(succeededPods) : IndexSet.empty,
  );
  const isNew = (pod: corev1.Pod, known: ReadonlySet<string>): boolean => !known.has(pod.metadata?.uid ?? "");
  // A pod on record has been judged. If the Job's failure deleted it, it fails no index.
  const failedIndexes = IndexSet.parse(status?.failedIndexes, completions).union(
    indexesOf(failedPods.filter((pod) => isNew(pod, uncounted.failed) && isLastOfIndex(job, pod))),
  );
  const active = pods.filter(isPodActive);
  const settled = succeededIndexes.union(failedIndexes).union(indexesOf(active));
  return {
    pods,
    active,
    terminating: pods.filter(isTerminating),
    tracked,
    uncounted,
    succeeded: isIndexed(job)
      ? succeededIndexes.size
      : (status?.succeeded ?? 0) + uncounted.succeeded.size + succeededPods.filter((pod) => isNew(pod, uncounted.succeeded)).length,
    failed:
      (status?.failed ?? 0) +
      uncounted.failed.size +
      failedPods.filter((pod) => isNew(pod, uncounted.failed) && judgeFailure(job, pod).isCounted).length,
    succeededIndexes,
    failedIndexes,
    waitingForSuccessor:
      spec?.backoffLimitPerIndex === undefined ? new Map() : lastByIndex(failedPods.filter((pod) => !settled.has(indexOf(pod) ?? -1))),
  };
}

/** Its number is one that the job has. */
export function hasPlace(job: batchv1.Job, pod: corev1.Pod): boolean {
  return !isIndexed(job) || (indexOf(pod) ?? Number.POSITIVE_INFINITY) < (job.spec?.completions ?? 0);
}

/** After this failure the index gets no more pods. */
function isLastOfIndex(job: batchv1.Job, pod: corev1.Pod): boolean {
  const limit = job.spec?.backoffLimitPerIndex;
  if (limit === undefined) return false;
  const { action, isCounted } = judgeFailure(job, pod);
  return action === "FailIndex" || (isCounted && failuresBefore(pod).counted >= limit);
}

function lastByIndex(pods: readonly corev1.Pod[]): Map<number, corev1.Pod> {
  const last = new Map<number, corev1.Pod>();
  const rank = (pod: corev1.Pod): [number, number] => [failuresBefore(pod).counted + failuresBefore(pod).ignored, finishedAtMs(pod)];
  for (const pod of pods) {
    const index = indexOf(pod) ?? -1;
    const known = last.get(index);
    const [[failures, atMs], [knownFailures, knownAtMs]] = [rank(pod), known === undefined ? [-1, -1] : rank(known)];
    if (failures > knownFailures || (failures === knownFailures && atMs >= knownAtMs)) last.set(index, pod);
  }
  return last;
}
