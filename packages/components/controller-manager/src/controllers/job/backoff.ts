// How long the next pod of a Job waits after failures.
//
// JB1. Each pod's end is counted once, while the pod still has the finalizer. The count outlives the pods, and a success resets it.
// JB2. It is kept only in memory: a new process starts without a delay.
// Source: pkg/controller/job/backoff_utils.go.
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { failuresBefore, finishedAtMs, isFailed, isTracked } from "./job-pods.js";
import { hasPlace } from "./tally.js";

const FIRST_DELAY_MS = 10_000;
const DELAY_MAX_MS = 600_000;

export interface Backoff {
  /** Since the last success. */
  readonly failures: number;
  readonly lastFailureMs: number;
}

const none: Backoff = { failures: 0, lastFailureMs: 0 };
const uidOf = ({ metadata }: corev1.Pod | batchv1.Job): string => metadata?.uid ?? "";

export class JobBackoffs {
  readonly #byJob = new Map<string, { readonly backoff: Backoff; readonly counted: ReadonlySet<string> }>();

  /** Counts the pods that ended since the last call. */
  onPods(job: batchv1.Job, pods: readonly corev1.Pod[]): Backoff {
    const { succeeded = [], failed = [] } = job.status?.uncountedTerminatedPods ?? {};
    const known = this.#byJob.get(uidOf(job)) ?? { backoff: none, counted: new Set([...succeeded, ...failed]) };
    const ended = pods.filter((pod) => isTracked(pod) && hasPlace(job, pod) && (pod.status?.phase === "Succeeded" || isFailed(job, pod)));
    const fresh = ended.filter((pod) => !known.counted.has(uidOf(pod)));
    const successes = fresh.filter((pod) => !isFailed(job, pod)).map(finishedAtMs);
    const successMs = Math.max(...successes);
    const failures = fresh
      .filter((pod) => isFailed(job, pod))
      .map(finishedAtMs)
      .filter((atMs) => atMs > successMs);
    const before = successes.length > 0 ? none : known.backoff;
    const backoff = failures.length === 0 ? before : { failures: before.failures + failures.length, lastFailureMs: Math.max(...failures) };
    this.#byJob.set(uidOf(job), { backoff, counted: new Set(ended.map(uidOf)) });
    return backoff;
  }

  forget(job: batchv1.Job): void {
    this.#byJob.delete(uidOf(job));
  }
}

export function delayMs({ failures, lastFailureMs }: Backoff, nowMs: number): number {
  return failures === 0 ? 0 : Math.max(0, lastFailureMs + Math.min(DELAY_MAX_MS, FIRST_DELAY_MS * 2 ** (failures - 1)) - nowMs);
}

/** With `backoffLimitPerIndex` the count is in the annotations of `last`, the pod of the index that failed last. */
export function indexBackoff(last: corev1.Pod | undefined): Backoff {
  if (last === undefined) return none;
  const { counted, ignored } = failuresBefore(last);
  return { failures: counted + ignored + 1, lastFailureMs: finishedAtMs(last) };
}
