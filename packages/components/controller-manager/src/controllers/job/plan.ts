// What a Job does next: pods, accounts, and its end. Pure.
//
// J1. An end is on record in the status before its pod loses the finalizer, and in the counters after. Two writes, and nothing is lost
//     or counted twice wherever the process stops.
// J2. The last condition, Complete or Failed, comes when no pod is left that runs, ends, or is not accounted for.
// Source: pkg/controller/job/job_controller.go.

import { formatTime } from "@lenj/apimachinery";
import { type KubeObject, resources } from "@lenj/client";
import { type Emulation, isGateOn } from "@lenj/component-base/emulation";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { type Claims, claimActions } from "../../core/owner.js";
import { lacksLabels, NO_LABELS, podCreation, podDeletion } from "../../core/pod-reports.js";
import { isPodReady } from "../../core/pod-state.js";
import { type Accounts, accountsOf } from "./accounts.js";
import type { Backoff } from "./backoff.js";
import { isIndexed } from "./indexes.js";
import { isTracked, JOB_KIND, jobPod, TRACKING_FINALIZER } from "./job-pods.js";
import { deadlineInMs, findCompletion, findOutcome, isFinished, type Outcome, withCondition } from "./outcome.js";
import { type PodsStep, planJobPods } from "./pods-plan.js";
import { type Tally, tallyOf } from "./tally.js";

export interface ObservedJob {
  readonly object: batchv1.Job;
  readonly pods: Claims<corev1.Pod>;
  readonly backoff: Backoff;
  readonly emulation: Emulation;
  readonly nowMs: number;
}

/** Everything decided in one look. */
interface Decision {
  readonly job: batchv1.Job;
  readonly tally: Tally;
  readonly outcome: Outcome | undefined;
  readonly pods: PodsStep;
  readonly accounts: Accounts;
  readonly emulation: Emulation;
  readonly nowMs: number;
}

export function planJob(observed: ObservedJob): Plan {
  const { object: job, pods: claims, nowMs } = observed;
  if (isFinished(job))
    return { actions: [...claims.owned, ...claims.release].filter(isTracked).map((pod) => letGo(pod, "its job has finished")) };
  const claiming = claimActions(claims, job, { kind: JOB_KIND, resource: resources.pods, finalizer: TRACKING_FINALIZER });
  if (claiming.length > 0) return { actions: claiming };
  const decision = decide(observed);
  const { pods, accounts, outcome } = decision;
  const isSpared = (pod: corev1.Pod): boolean => outcome === undefined && isTracked(pod) && !accounts.done.includes(pod);
  const waits = [deadlineInMs(job, nowMs), pods.waitMs].filter((ms) => ms !== undefined);
  const { status, events, end } = nextStatus(decision);
  const creations = pods.create.map(
    (indexed): Action => ({
      verb: "create",
      resource: resources.pods,
      object: jobPod(job, indexed),
      because: pods.because,
      report: podCreation,
    }),
  );
  const isRefused = creations.some(lacksLabels);
  return {
    actions: [
      // A pod that cannot be patched, as when a webhook denies it, does not hold up its successors.
      ...accounts.done.map((pod): Action => ({ ...letGo(pod, "its termination is recorded in the Job's status"), onFailure: "continue" })),
      // Pods that the job itself does not want are no failures.
      ...pods.remove.filter(isSpared).map((pod) => letGo(pod, pods.because)),
      ...pods.remove.map(
        (object): Action => ({ verb: "delete", resource: resources.pods, object, because: pods.because, report: podDeletion }),
      ),
      ...(isRefused ? [] : creations),
    ],
    ...(isRefused && { problem: NO_LABELS }),
    events,
    outcomeEvents: end,
    status: (failure, written) => (failure === undefined && !isRefused ? status : statusAfterFailure(decision, written)),
    ...(outcome === undefined && waits.length > 0 && { requeueAfterMs: Math.max(1, Math.min(...waits)) }),
  };
}

function decide({ object: job, pods: { owned }, backoff, emulation, nowMs }: ObservedJob): Decision {
  const tally = tallyOf(job, owned);
  const isLeaving = job.metadata?.deletionTimestamp !== undefined;
  const early = findOutcome(job, tally, nowMs);
  const idle: PodsStep = { remove: [], create: [], because: "" };
  const running = isLeaving ? idle : planJobPods(job, tally, backoff, nowMs);
  const pods = early === undefined ? running : { ...idle, remove: tally.active, because: `the job has finished: ${early.reason}` };
  const outcome = early ?? findCompletion(job, tally, tally.active.length - pods.remove.length + pods.create.length);
  return { job, tally, outcome, pods, accounts: accountsOf(job, tally, outcome), emulation, nowMs };
}

export function letGo(pod: corev1.Pod, because: string): Action {
  // Without a resource version: the kubelet's last status updates must not delay it.
  const body = { metadata: { "$deleteFromPrimitiveList/finalizers": [TRACKING_FINALIZER] } };
  return { verb: "patch", type: "strategic", resource: resources.pods, object: pod, body, because };
}

interface NextStatus {
  readonly status: batchv1.JobStatus;
  readonly events: readonly PlannedEvent[];
  /** What is said once the job's end is stored. */
  readonly end: readonly PlannedEvent[];
}

function nextStatus(decision: Decision): NextStatus {
  const { job, tally, outcome, pods, accounts, emulation, nowMs } = decision;
  const terminating = tally.terminating.length + pods.remove.length;
  const { status: counted, isSettled } = accounts.after;
  const { conditions, startTime, events } = suspensionOf(decision);
  const status: batchv1.JobStatus = {
    ...job.status,
    ...counted,
    active: tally.active.length - pods.remove.length + pods.create.length,
    ready: tally.active.filter((pod) => isPodReady(pod) && !pods.remove.includes(pod)).length,
    terminating: reported(terminating, decision),
    startTime,
    conditions: [...conditions],
  };
  if (outcome === undefined) return { status, events, end: [] };
  const { isSuccess, reason, message } = outcome;
  const said = { status: "True", reason, message } as const;
  // Without both gates, only a policy has an interim condition, and the final one does not wait for terminating pods.
  const awaitsPods = isGateOn("JobManagedBy", emulation) || isGateOn("JobPodReplacementPolicy", emulation);
  const hasInterim = awaitsPods || reason === "PodFailurePolicy" || reason === "SuccessPolicy";
  const interim = hasInterim
    ? withCondition(conditions, { type: isSuccess ? "SuccessCriteriaMet" : "FailureTarget", ...said }, nowMs)
    : conditions;
  // The interim condition and the end of the last pod are stored first: the API server may refuse the final condition.
  const isBusy = awaitsPods && terminating + (job.status?.terminating ?? 0) + (job.status?.active ?? 0) > 0;
  if (!isSettled || isBusy || interim !== conditions) return { status: { ...status, conditions: [...interim] }, events, end: [] };
  const final = withCondition(interim, { type: isSuccess ? "Complete" : "Failed", ...said }, nowMs);
  const tooMany = !isIndexed(job) && (counted.succeeded ?? 0) > (job.spec?.completions ?? Number.POSITIVE_INFINITY);
  return {
    status: { ...status, conditions: [...final], ...(isSuccess && { completionTime: formatTime(nowMs) }) },
    events,
    end: [
      ...(isSuccess && tooMany ? [warning("TooManySucceededPods", "Too many succeeded pods running after completion count reached")] : []),
      isSuccess ? { type: "Normal", reason: "Completed", message: "Job completed" } : warning(reason, message),
    ],
  };
}

const reported = (terminating: number, { emulation }: Decision): number | undefined =>
  isGateOn("JobPodReplacementPolicy", emulation) ? terminating : undefined;

const warning = (reason: string, message: string): PlannedEvent => ({ type: "Warning", reason, message });

/** A pause stops the clock of the deadline, and the end of it starts that anew. */
function suspensionOf({ job, outcome, emulation, nowMs }: Decision): {
  readonly conditions: readonly batchv1.JobCondition[];
  readonly startTime: string | undefined;
  readonly events: PlannedEvent[];
} {
  const known = job.status?.conditions ?? [];
  const isSuspended = job.spec?.suspend === true;
  const startTime = job.status?.startTime ?? (isSuspended ? undefined : formatTime(nowMs));
  if (outcome !== undefined || job.metadata?.deletionTimestamp !== undefined) return { conditions: known, startTime, events: [] };
  const [reason, verb] = isSuspended ? (["JobSuspended", "Suspended"] as const) : (["JobResumed", "Resumed"] as const);
  const message = `Job ${verb.toLowerCase()}`;
  const conditions = withCondition(known, { type: "Suspended", status: isSuspended ? "True" : "False", reason, message }, nowMs);
  if (conditions === known) return { conditions, startTime, events: [] };
  const clearsStartTime = isGateOn("MutableSchedulingDirectivesForSuspendedJobs", emulation);
  return {
    conditions,
    startTime: !isSuspended ? formatTime(nowMs) : clearsStartTime ? undefined : startTime,
    events: [{ type: "Normal", reason: verb, message }],
  };
}

/** What is true whatever was refused: ends that are on record now. An outcome waits until the active pods are deleted. */
function statusAfterFailure(decision: Decision, written: readonly KubeObject[]): batchv1.JobStatus {
  const { job, tally } = decision;
  const known = new Set(tally.pods.map(({ metadata }) => metadata?.uid));
  const { conditions, startTime } = suspensionOf(decision);
  return {
    ...job.status,
    ...accountsOf(job, tally, undefined).before.status,
    active: tally.active.length + written.filter(({ metadata }) => !known.has(metadata?.uid)).length,
    ready: tally.active.filter(isPodReady).length,
    terminating: reported(tally.terminating.length, decision),
    startTime,
    conditions: [...conditions],
  };
}
