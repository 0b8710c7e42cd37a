// Whether a Job is over, and why. Pure.
//
// JO1. What was decided once stays decided: an interim condition says it before pods are let go, the final one after all of them ended.
// Source: pkg/controller/job/job_controller.go syncJob.

import { formatTime } from "@lenj/apimachinery";
import type { batchv1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";
import { isIndexed } from "./indexes.js";
import { isFailed } from "./job-pods.js";
import { findPolicySuccess, judgeFailure } from "./policies.js";
import type { Tally } from "./tally.js";

export interface Outcome {
  readonly isSuccess: boolean;
  readonly reason: string;
  readonly message: string;
}

export function isFinished(job: batchv1.Job): boolean {
  return findCondition(job, "Complete") !== undefined || findCondition(job, "Failed") !== undefined;
}

/** Only where it holds. */
export function findCondition({ status }: batchv1.Job, type: batchv1.JobConditionType): batchv1.JobCondition | undefined {
  return status?.conditions?.find((condition) => condition.type === type && condition.status === "True");
}

/** Undefined: it goes on, as far as its pods' ends and its rules say; having enough completions is another matter. */
export function findOutcome(job: batchv1.Job, tally: Tally, nowMs: number): Outcome | undefined {
  const { spec } = job;
  const failure = (reason: string, message: string): Outcome => ({ isSuccess: false, reason, message });
  for (const type of ["SuccessCriteriaMet", "FailureTarget"]) {
    const found = findCondition(job, type);
    if (found) return { isSuccess: type === "SuccessCriteriaMet", reason: found.reason ?? "", message: found.message ?? "" };
  }
  for (const pod of spec?.podFailurePolicy === undefined ? [] : tally.pods) {
    const { jobFailure } = isFailed(job, pod) ? judgeFailure(job, pod) : {};
    if (jobFailure !== undefined) return failure("PodFailurePolicy", jobFailure);
  }
  if (tally.failed > (spec?.backoffLimit ?? 6) || restartsExceedLimit(job, tally))
    return failure("BackoffLimitExceeded", "Job has reached the specified backoff limit");
  if ((deadlineInMs(job, nowMs) ?? 1) <= 0) return failure("DeadlineExceeded", "Job was active longer than specified deadline");
  if (!isIndexed(job)) return undefined;
  const { failedIndexes, succeededIndexes } = tally;
  if (failedIndexes.size > (spec?.maxFailedIndexes ?? Number.POSITIVE_INFINITY))
    return failure("MaxFailedIndexesExceeded", "Job has exceeded the specified maximal number of failed indexes");
  if (failedIndexes.size > 0 && failedIndexes.size + succeededIndexes.size >= (spec?.completions ?? 0))
    return failure("FailedIndexes", "Job has failed indexes");
  const message = findPolicySuccess(job, succeededIndexes);
  return message === undefined ? undefined : { isSuccess: true, reason: "SuccessPolicy", message };
}

/** `active`: how many pods there are once the plan is done. */
export function findCompletion({ spec }: batchv1.Job, { succeeded }: Tally, active: number): Outcome | undefined {
  // Without a number of completions one success is enough, and the others may end in their own time.
  const isEnough = spec?.completions === undefined ? succeeded > 0 : succeeded >= spec.completions;
  return isEnough && active === 0
    ? { isSuccess: true, reason: "CompletionsReached", message: "Reached expected number of succeeded pods" }
    : undefined;
}

/** Undefined: there is none, or it does not run. */
export function deadlineInMs({ spec, status }: batchv1.Job, nowMs: number): number | undefined {
  if (spec?.activeDeadlineSeconds === undefined || spec.suspend === true) return undefined;
  return (parseTime(status?.startTime) ?? nowMs) + spec.activeDeadlineSeconds * 1000 - nowMs;
}

/** Where containers are started again in their pod, the starts count. */
function restartsExceedLimit({ spec }: batchv1.Job, { pods }: Tally): boolean {
  if (spec?.template?.spec?.restartPolicy !== "OnFailure") return false;
  const restarts = pods
    .filter(({ status }) => status?.phase === "Running" || status?.phase === "Pending")
    .flatMap(({ status }) => [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])])
    .reduce((sum, { restartCount = 0 }) => sum + restartCount, 0);
  return restarts > 0 && restarts >= (spec.backoffLimit ?? 6);
}

/** The conditions with this one; the list itself where nothing changes. A condition that never held is not added as "False". */
export function withCondition(
  conditions: readonly batchv1.JobCondition[],
  next: Pick<batchv1.JobCondition, "type" | "status" | "reason" | "message">,
  nowMs: number,
): readonly batchv1.JobCondition[] {
  const known = conditions.find(({ type }) => type === next.type);
  const isSame =
    known !== undefined && known.status === next.status && (known.reason ?? "") === next.reason && (known.message ?? "") === next.message;
  if (isSame || (known === undefined && next.status === "False")) return conditions;
  const at = formatTime(nowMs);
  const condition: batchv1.JobCondition = { ...next, lastProbeTime: at, lastTransitionTime: at };
  return known === undefined ? [...conditions, condition] : conditions.map((candidate) => (candidate === known ? condition : candidate));
}
