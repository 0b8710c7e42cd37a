// What a CronJob does next: the run that is due, and the jobs of earlier ones. Pure.
//
// CJ1. A job's name says for which minute it is: nothing runs twice, whoever asks again.
// CJ2. The concurrency policy concerns only the jobs in `status.active`: those that the controller started, and no manual ones.
// Source: pkg/controller/cronjob/cronjob_controllerv2.go.

import { formatTime } from "@lenj/apimachinery";
import { referenceTo, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { Action, ActionFailure, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { controllerReference } from "../../core/owner.js";
import { timetableOf } from "./schedule.js";
import { formatScheduledTime } from "./scheduled-time.js";

const CRON_JOB_KIND = { apiVersion: "batch/v1", kind: "CronJob" } as const;
const JOB_KIND = { apiVersion: "batch/v1", kind: "Job" } as const;
export const SCHEDULED_ANNOTATION = "batch.kubernetes.io/cronjob-scheduled-timestamp";

export interface ObservedCronJob {
  readonly object: batchv1.CronJob;
  readonly jobs: readonly batchv1.Job[];
  /** In its namespace, whoever controls it. */
  readonly jobNamed: (name: string) => batchv1.Job | undefined;
  readonly localZone: string | undefined;
  readonly nowMs: number;
}

interface RunStep {
  readonly events: readonly PlannedEvent[];
  /** Active jobs that give way to the run. */
  readonly replaced: readonly batchv1.Job[];
  /** `existing` was created earlier, by a reconcile whose status was not stored. */
  readonly run?: { readonly atMs: number; readonly existing: batchv1.Job | undefined };
  readonly requeueAfterMs?: number | undefined;
}

export function planCronJob(observed: ObservedCronJob): Plan {
  const { object: cronJob, jobs } = observed;
  const expired = [
    ...oldest(jobs, "Complete", cronJob.spec?.successfulJobsHistoryLimit),
    ...oldest(jobs, "Failed", cronJob.spec?.failedJobsHistoryLimit),
  ];
  const { active, events } = reviewActive(observed, expired);
  const { run, replaced, requeueAfterMs, events: runEvents } = planRun(observed, active);
  const isReplaced = ({ name }: corev1.ObjectReference, failure: ActionFailure | undefined): boolean =>
    failure?.action.verb !== "delete" && replaced.some(({ metadata }) => metadata?.name === name);
  return {
    actions: [
      ...expired.map((job): Action => ({ ...deletion(job, "the history is longer than its limit"), onFailure: "ignore" })),
      ...replaced.map((job) => deletion(job, "the next run replaces it")),
      ...(run === undefined || run.existing !== undefined ? [] : [creation(cronJob, run.atMs)]),
    ],
    events: [...events, ...runEvents],
    status: (failure, written) => {
      const started = failure === undefined ? (run?.existing ?? written[0]) : undefined;
      return {
        ...cronJob.status,
        active: [...active.filter((job) => !isReplaced(job, failure)), ...(started === undefined ? [] : [referenceTo(started, JOB_KIND)])],
        ...(run !== undefined && started !== undefined && { lastScheduleTime: formatTime(run.atMs) }),
        lastSuccessfulTime: lastSuccess(cronJob, jobs),
      } satisfies batchv1.CronJobStatus;
    },
    requeueAfterMs,
  };
}

/** `status.active` without the jobs that have finished or are gone. */
function reviewActive(
  { object: cronJob, jobs, jobNamed }: ObservedCronJob,
  expired: readonly batchv1.Job[],
): { readonly active: corev1.ObjectReference[]; readonly events: PlannedEvent[] } {
  const known = cronJob.status?.active ?? [];
  const events: PlannedEvent[] = [];
  const gone = new Set<string | undefined>();
  for (const job of jobs) {
    const { name = "", uid } = job.metadata ?? {};
    const end = endOf(job);
    const isKnown = known.some((reference) => reference.uid === uid);
    if (end !== undefined) gone.add(uid);
    if (end !== undefined && isKnown && !expired.includes(job))
      events.push({ type: "Normal", reason: "SawCompletedJob", message: `Saw completed job: ${name}, condition: ${end.type}` });
    if (end === undefined && !isKnown)
      events.push({ type: "Warning", reason: "UnexpectedJob", message: `Saw a job that the controller did not create or forgot: ${name}` });
  }
  for (const { name = "", uid } of known) {
    if (jobNamed(name) !== undefined) continue;
    gone.add(uid);
    events.push({ type: "Normal", reason: "MissingJob", message: `Active job went missing: ${name}` });
  }
  return { active: known.filter(({ uid }) => !gone.has(uid)), events };
}

function planRun({ object: cronJob, jobNamed, localZone, nowMs }: ObservedCronJob, active: readonly corev1.ObjectReference[]): RunStep {
  if (cronJob.metadata?.deletionTimestamp !== undefined) return { events: [], replaced: [] };
  const { due, nextInMs, warning } = timetableOf(cronJob, nowMs, localZone);
  const events: PlannedEvent[] = warning === undefined ? [] : [warning];
  const idle: RunStep = { events, replaced: [], requeueAfterMs: nextInMs };
  if (due === undefined) return idle;
  if (due.hasMissedMany) {
    const message = "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew";
    events.push({ type: "Warning", reason: "TooManyMissedTimes", message });
  }
  const name = jobName(cronJob, due.atMs);
  if (active.some((job) => job.name === name)) return idle;
  const policy = cronJob.spec?.concurrencyPolicy;
  if (policy === "Forbid" && active.length > 0) {
    const message = "Not starting job because prior execution is running and concurrency policy is Forbid";
    return { ...idle, events: [...events, { type: "Normal", reason: "JobAlreadyActive", message }] };
  }
  const replaced = policy === "Replace" ? active.flatMap((job) => jobNamed(job.name ?? "") ?? []) : [];
  const existing = jobNamed(name);
  // Another owner's job has the name. As upstream, the run is not recorded, and only an event makes the CronJob continue.
  if (existing !== undefined && controllerOf(existing)?.uid !== cronJob.metadata?.uid) return { events, replaced };
  return { ...idle, replaced, run: { atMs: due.atMs, existing } };
}

function jobName({ metadata }: batchv1.CronJob, atMs: number): string {
  return `${metadata?.name ?? ""}-${Math.floor(atMs / 60_000)}`;
}

function creation(cronJob: batchv1.CronJob, atMs: number): Action {
  return {
    verb: "create",
    resource: resources.jobs,
    object: newJob(cronJob, atMs),
    because: `it was scheduled for ${formatTime(atMs)}`,
    report: {
      done: { reason: "SuccessfulCreate", text: "Created job " },
      failed: { reason: "FailedCreate", text: "Error creating job: " },
    },
  };
}

function newJob(cronJob: batchv1.CronJob, atMs: number): batchv1.Job {
  const { metadata, spec } = cronJob.spec?.jobTemplate ?? {};
  const { namespace } = cronJob.metadata ?? {};
  return {
    ...JOB_KIND,
    metadata: {
      name: jobName(cronJob, atMs),
      ...(namespace !== undefined && { namespace }),
      labels: { ...metadata?.labels },
      annotations: { ...metadata?.annotations, [SCHEDULED_ANNOTATION]: formatScheduledTime(atMs, cronJob.spec?.timeZone) },
      ownerReferences: [controllerReference(cronJob, CRON_JOB_KIND)],
    },
    ...(spec !== undefined && { spec }),
  };
}

function deletion(object: batchv1.Job, because: string): Action {
  return {
    verb: "delete",
    resource: resources.jobs,
    object,
    because,
    propagationPolicy: "Background",
    report: {
      done: { reason: "SuccessfulDelete", text: "Deleted job " },
      failed: { reason: "FailedDelete", text: "Deleted job: " },
    },
  };
}

/** The condition that ended the job. */
function endOf({ status }: batchv1.Job): batchv1.JobCondition | undefined {
  return status?.conditions?.find(
    (condition) => (condition.type === "Complete" || condition.type === "Failed") && condition.status === "True",
  );
}

function oldest(jobs: readonly batchv1.Job[], end: "Complete" | "Failed", limit: number | undefined): batchv1.Job[] {
  if (limit === undefined) return [];
  const ended = jobs.filter((job) => endOf(job)?.type === end);
  const rank = ({ status, metadata }: batchv1.Job): string => `${status?.startTime ?? "~"} ${metadata?.name ?? ""}`;
  return ended.sort((a, b) => (rank(a) < rank(b) ? -1 : 1)).slice(0, Math.max(0, ended.length - limit));
}

function lastSuccess({ status }: batchv1.CronJob, jobs: readonly batchv1.Job[]): string | undefined {
  const times = jobs.filter((job) => endOf(job)?.type === "Complete").map((job) => job.status?.completionTime);
  // As text they sort by time.
  return [status?.lastSuccessfulTime, ...times]
    .filter((time) => time !== undefined)
    .sort()
    .at(-1);
}
