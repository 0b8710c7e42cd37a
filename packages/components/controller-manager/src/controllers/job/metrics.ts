// What became of jobs and their pods, counted under upstream's names. Source: pkg/controller/job/metrics.
import type { Informer } from "@lenj/client";
import { controllerOf, isPodFinished } from "@lenj/client/object-state";
import { Counter, exponentialBuckets, Histogram, type Registry } from "@lenj/component-base/metrics";
import type { Action, Plan } from "@lenj/controller-runtime";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { isTracked } from "./job-pods.js";
import { judgeFailure } from "./policies.js";

interface Look {
  readonly plan: Plan;
  readonly isSuccess: boolean;
  readonly seconds: number;
}

const modeOf = (job: batchv1.Job | undefined): string => job?.spec?.completionMode ?? "NonIndexed";

/** Changes seen from now on count; what had ended before does not. The result counts the looks at jobs. */
export function countJobs(
  registry: Registry,
  jobs: Informer<batchv1.Job>,
  pods: Informer<corev1.Pod>,
): (observed: { readonly object: batchv1.Job }, look: Look) => void {
  const registers = [registry];
  const syncLabels = ["completion_mode", "result", "action"];
  const syncSeconds = new Histogram({
    name: "job_controller_job_sync_duration_seconds",
    help: "The time it took to sync a job",
    labelNames: syncLabels,
    registers,
    buckets: exponentialBuckets(0.004, 2, 15),
  });
  const syncs = new Counter({ name: "job_controller_job_syncs_total", help: "The number of job syncs", labelNames: syncLabels, registers });
  const judged = new Counter({
    name: "job_controller_pod_failures_handled_by_failure_policy_total",
    help: "The number of failed Pods that matched a rule of their job's failure policy, by the rule's action",
    labelNames: ["action"],
    registers,
  });
  const tracked = new Counter({
    name: "job_controller_terminated_pods_tracking_finalizer_total",
    help: "The number of terminated pods that got (add) or lost (delete) the finalizer batch.kubernetes.io/job-tracking",
    labelNames: ["event"],
    registers,
  });
  const finished = new Counter({
    name: "job_controller_jobs_finished_total",
    help: "The number of finished jobs",
    labelNames: ["completion_mode", "result", "reason"],
    registers,
  });
  const podsFinished = new Counter({
    name: "job_controller_job_pods_finished_total",
    help: "The number of finished Pods that are fully tracked",
    labelNames: ["completion_mode", "result"],
    registers,
  });
  jobs.addHandler({
    onUpdate: (before, job) => {
      const end = endOf(job);
      if (end === undefined || endOf(before) !== undefined) return;
      const isComplete = end.type === "Complete";
      finished.inc({
        completion_mode: modeOf(job),
        result: isComplete ? "succeeded" : "failed",
        reason: end.reason ?? "",
      });
    },
  });
  const awaitsCount = (pod: corev1.Pod | undefined): boolean => pod !== undefined && isPodFinished(pod) && isTracked(pod);
  const onTracked = (before: corev1.Pod | undefined, pod: corev1.Pod | undefined): void => {
    if (awaitsCount(before) !== awaitsCount(pod)) tracked.inc({ event: awaitsCount(pod) ? "add" : "delete" });
  };
  pods.addHandler({
    onAdd: (pod) => onTracked(undefined, pod),
    onDelete: (pod) => onTracked(pod, undefined),
    onUpdate: (before, pod) => {
      onTracked(before, pod);
      // The finalizer goes once the pod is in the job's status.
      const owner = controllerOf(pod);
      if (owner?.kind !== "Job" || !isTracked(before) || isTracked(pod) || !isPodFinished(pod)) return;
      const job = jobs.lister.get(pod.metadata?.namespace, owner.name ?? "");
      const isFailed = pod.status?.phase === "Failed";
      podsFinished.inc({ completion_mode: modeOf(job), result: isFailed ? "failed" : "succeeded" });
      const action = job === undefined || !isFailed ? undefined : judgeFailure(job, pod).action;
      if (action !== undefined) judged.inc({ action });
    },
  });
  return ({ object }, { plan, isSuccess, seconds }) => {
    const labels = { completion_mode: modeOf(object), result: isSuccess ? "success" : "error", action: actionOf(plan) };
    syncSeconds.observe(labels, seconds);
    syncs.inc(labels);
  };
}

function actionOf({ actions = [] }: Plan): string {
  const does = (wanted: Action["verb"]): boolean => actions.some(({ verb }) => verb === wanted);
  return does("create") ? "pods_created" : does("delete") ? "pods_deleted" : "tracking";
}

const endOf = ({ status }: batchv1.Job): batchv1.JobCondition | undefined =>
  status?.conditions?.find((condition) => (condition.type === "Complete" || condition.type === "Failed") && condition.status === "True");
