// The pods of a Job: how one is made, when it counts as failed, and when it ended. Pure.
//
// JP1. A pod carries the job's finalizer until its end is in the job's status: no completion is lost with a deleted pod.
// Source: pkg/controller/job/job_controller.go, backoff_utils.go, indexed_job_utils.go.
import { isPodFinished } from "@lenj/client/object-state";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { podFromTemplate } from "../../core/pod-from-template.js";
import { sidecarStatuses } from "../../core/pod-state.js";
import { parseTime } from "../../core/time.js";
import { INDEX_ANNOTATION } from "./indexes.js";
import { judgeFailure } from "./policies.js";

export const JOB_KIND = { apiVersion: "batch/v1", kind: "Job" } as const;
export const TRACKING_FINALIZER = "batch.kubernetes.io/job-tracking";
const FAILURES_ANNOTATION = "batch.kubernetes.io/job-index-failure-count";
const IGNORED_FAILURES_ANNOTATION = "batch.kubernetes.io/job-index-ignored-failure-count";
const INDEX_VARIABLE = "JOB_COMPLETION_INDEX";
/** What the api-server leaves of a prefix. */
const PREFIX_MAX = 58;

export function isTracked({ metadata }: corev1.Pod): boolean {
  return metadata?.finalizers?.includes(TRACKING_FINALIZER) === true;
}

export function isTerminating(pod: corev1.Pod): boolean {
  return pod.metadata?.deletionTimestamp !== undefined && !isPodFinished(pod);
}

/** A pod is replaced only when it has ended, not already when it is being deleted. */
export function waitsForEnd({ spec }: batchv1.Job): boolean {
  return spec?.podReplacementPolicy === "Failed" || spec?.podFailurePolicy !== undefined;
}

export function isFailed(job: batchv1.Job, pod: corev1.Pod): boolean {
  return pod.status?.phase === "Failed" || (!waitsForEnd(job) && isTerminating(pod));
}

/** Of its index, up to and without this pod. */
export function failuresBefore({ metadata }: corev1.Pod): { readonly counted: number; readonly ignored: number } {
  const read = (name: string): number => {
    const text = metadata?.annotations?.[name] ?? "";
    return /^\d{1,10}$/.test(text) && Number(text) < 2 ** 31 ? Number(text) : 0;
  };
  return { counted: read(FAILURES_ANNOTATION), ignored: read(IGNORED_FAILURES_ANNOTATION) };
}

export function finishedAtMs(pod: corev1.Pod): number {
  const { metadata, status } = pod;
  // NaN: a container has not finished. Sidecars alone count if the others never ran, as after a failed init container.
  const lastEnd = (statuses: readonly corev1.ContainerStatus[] = []): number =>
    Math.max(0, ...statuses.map(({ state }) => parseTime(state?.terminated?.finishedAt) ?? Number.NaN));
  const endMs = Math.max(lastEnd(status?.containerStatuses) || 0, lastEnd(sidecarStatuses(pod)));
  if (endMs > 0) return endMs;
  const notReady = status?.conditions?.find(({ type, status }) => type === "Ready" && status === "False");
  const deletedAtMs = parseTime(metadata?.deletionTimestamp);
  return (
    parseTime(notReady?.lastTransitionTime) ??
    (deletedAtMs === undefined ? undefined : deletedAtMs - (metadata?.deletionGracePeriodSeconds ?? 0) * 1000) ??
    parseTime(metadata?.creationTimestamp) ??
    0
  );
}

export interface IndexedPod {
  readonly index: number;
  /** The failed pod that it replaces, where failures are counted by index. */
  readonly replaces: corev1.Pod | undefined;
}

export function jobPod(job: batchv1.Job, indexed?: IndexedPod): corev1.Pod {
  const pod = podFromTemplate(job, job.spec?.template ?? { spec: { containers: [] } }, JOB_KIND);
  const finalizers = [...new Set([...(pod.metadata?.finalizers ?? []), TRACKING_FINALIZER])];
  if (indexed === undefined) return { ...pod, metadata: { ...pod.metadata, finalizers } };
  const { index } = indexed;
  const name = job.metadata?.name ?? "";
  const suffix = `-${index}-`;
  const mark = { [INDEX_ANNOTATION]: String(index) };
  return {
    ...pod,
    metadata: {
      ...pod.metadata,
      finalizers,
      generateName: `${name.slice(0, PREFIX_MAX - suffix.length)}${suffix}`,
      labels: { ...pod.metadata?.labels, ...mark },
      annotations: { ...pod.metadata?.annotations, ...mark, ...failureAnnotations(job, indexed) },
    },
    spec: withIndexVariable({ ...(pod.spec ?? { containers: [] }), hostname: `${name}-${index}` }),
  };
}

function failureAnnotations(job: batchv1.Job, { replaces }: IndexedPod): Record<string, string> {
  if (job.spec?.backoffLimitPerIndex === undefined) return {};
  const before = replaces === undefined ? { counted: 0, ignored: 0 } : failuresBefore(replaces);
  const isCounted = replaces !== undefined && judgeFailure(job, replaces).isCounted;
  const ignored = before.ignored + (replaces !== undefined && !isCounted ? 1 : 0);
  return {
    [FAILURES_ANNOTATION]: String(before.counted + (isCounted ? 1 : 0)),
    ...(ignored > 0 && { [IGNORED_FAILURES_ANNOTATION]: String(ignored) }),
  };
}

function withIndexVariable(spec: corev1.PodSpec): corev1.PodSpec {
  const variable: corev1.EnvVar = {
    name: INDEX_VARIABLE,
    valueFrom: { fieldRef: { fieldPath: `metadata.labels['${INDEX_ANNOTATION}']` } },
  };
  const extend = (container: corev1.Container): corev1.Container =>
    container.env?.some(({ name }) => name === INDEX_VARIABLE) ? container : { ...container, env: [...(container.env ?? []), variable] };
  return {
    ...spec,
    containers: spec.containers.map(extend),
    ...(spec.initContainers !== undefined && { initContainers: spec.initContainers.map(extend) }),
  };
}
