// Keeps a Job's books: which ends to put on record, which pods to let go, and what the counters say then. Pure.
// Source: pkg/controller/job/job_controller.go trackJobStatusAndRemoveFinalizers.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { IndexSet, indexOf, isIndexed } from "./indexes.js";
import { isFailed } from "./job-pods.js";
import type { Outcome } from "./outcome.js";
import { judgeFailure } from "./policies.js";
import { hasPlace, type Tally } from "./tally.js";

/** Ends on record but not counted at one time: they make the status long. */
const UNCOUNTED_MAX = 500;

export interface Books {
  readonly status: Pick<batchv1.JobStatus, "succeeded" | "failed" | "uncountedTerminatedPods" | "completedIndexes" | "failedIndexes">;
  /** No pod carries the finalizer, and every end is counted. */
  readonly isSettled: boolean;
}

export interface Accounts {
  /** Pods whose end is on record, or needs none: they lose the finalizer. */
  readonly done: readonly corev1.Pod[];
  /** Without letting them go, and after it. */
  readonly before: Books;
  readonly after: Books;
}

type End = "succeeded" | "failed";

export function accountsOf(job: batchv1.Job, tally: Tally, outcome: Outcome | undefined): Accounts {
  const isLeaving = job.metadata?.deletionTimestamp !== undefined;
  const recorded = IndexSet.parse(job.status?.completedIndexes, job.spec?.completions ?? 0);
  const done: corev1.Pod[] = [];
  const entries: { readonly pod: corev1.Pod; readonly end: End }[] = [];
  for (const pod of tally.tracked) {
    const isSucceeded = pod.status?.phase === "Succeeded";
    const hasFailed = isFailed(job, pod);
    const waits = tally.waitingForSuccessor.get(indexOf(pod) ?? -1) === pod;
    if (!isLeaving && outcome === undefined && !isSucceeded && (!hasFailed || waits)) continue;
    const end = missingEntry(pod, { isSucceeded, isFailed: hasFailed || outcome?.isSuccess === false });
    if (end === undefined) done.push(pod);
    else if (entries.length + tally.uncounted.succeeded.size + tally.uncounted.failed.size < UNCOUNTED_MAX) entries.push({ pod, end });
  }
  return { done, before: booksWithout([]), after: booksWithout(done) };

  /** The entry that has to be made before the pod may go. */
  function missingEntry(pod: corev1.Pod, has: { readonly isSucceeded: boolean; readonly isFailed: boolean }): End | undefined {
    const uid = pod.metadata?.uid ?? "";
    if (tally.uncounted.failed.has(uid) || !hasPlace(job, pod)) return undefined;
    if (has.isSucceeded) {
      // For an index its number is the record.
      const isRecorded = isIndexed(job) ? recorded.has(indexOf(pod) ?? -1) : tally.uncounted.succeeded.has(uid);
      return isRecorded ? undefined : "succeeded";
    }
    return has.isFailed && judgeFailure(job, pod).isCounted ? "failed" : undefined;
  }

  function booksWithout(gone: readonly corev1.Pod[]): Books {
    const left = tally.tracked.filter((pod) => !gone.includes(pod));
    const uids = new Set(left.map(({ metadata }) => metadata?.uid ?? ""));
    const made = (end: End): string[] => entries.filter((entry) => entry.end === end).map(({ pod }) => pod.metadata?.uid ?? "");
    const open = (end: End): string[] => [...tally.uncounted[end]].filter((uid) => uids.has(uid));
    const counted = (end: End): number => (job.status?.[end] ?? 0) + tally.uncounted[end].size - open(end).length;
    const succeeded = isIndexed(job) ? open("succeeded") : [...open("succeeded"), ...made("succeeded")];
    const failed = [...open("failed"), ...made("failed")];
    const indexes = recorded.union(IndexSet.of(entries.filter(({ end }) => end === "succeeded").flatMap(({ pod }) => indexOf(pod) ?? [])));
    return {
      status: {
        succeeded: isIndexed(job) ? indexes.size : counted("succeeded"),
        failed: counted("failed"),
        uncountedTerminatedPods: { ...(succeeded.length > 0 && { succeeded }), ...(failed.length > 0 && { failed }) },
        ...(isIndexed(job) && { completedIndexes: indexes.toString() }),
        ...(job.spec?.backoffLimitPerIndex !== undefined && { failedIndexes: tally.failedIndexes.toString() }),
      },
      isSettled: left.length === 0 && succeeded.length + failed.length === 0,
    };
  }
}
