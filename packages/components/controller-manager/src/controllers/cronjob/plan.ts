// What a CronJob does next: the run that is due, and the jobs of earlier ones. Pure.
//
// CJ1. A job's name says for which minute it is: nothing runs twice, whoever asks again.
// Source: pkg/controller/cronjob/cronjob_controllerv2.go.

import { findDueRun } from "@lenj/api/cron-runs";
import { type CronSchedule, isTimeZone, parseCronSchedule } from "@lenj/api/cron-schedule";
import { formatTime } from "@lenj/apimachinery";
import { type KubeObject, referenceTo, resources } from "@lenj/client";
import { controllerOf } from "@lenj/client/object-state";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { batchv1, corev1 } from "@lenj/proto/k8s";
import { controllerReference } from "../../core/owner.js";
import { parseTime } from "../../core/time.js";
import { formatScheduledTime } from "./scheduled-time.js";

const CRON_JOB_KIND = { apiVersion: "batch/v1", kind: "CronJob" } as const;
const JOB_KIND = { apiVersion: "batch/v1", kind: "Job" } as const;
export const SCHEDULED_ANNOTATION = "batch.kubernetes.io/cronjob-scheduled-timestamp";
/** A little after the full minute, as clocks differ. */
const SLACK_MS = 100;

export interface ObservedCronJob {
  readonly object: batchv1.CronJob;
  /** Controlled by it. */
  readonly jobs: readonly batchv1.Job[];
  readonly jobNamed: (name: string) => batchv1.Job | undefined;
  readonly nowMs: number;
}

interface Due {
  readonly actions: readonly Action[];
  readonly events: readonly PlannedEvent[];
  /** When the run was to be that is made now. */
  readonly startedAtMs?: number;
  readonly requeueAfterMs?: number;
}

export function planCronJob(observed: ObservedCronJob): Plan {
  const { object: cronJob, jobs } = observed;
  const known = new Set((cronJob.status?.active ?? []).map(({ uid }) => uid));
  const active = jobs.filter((job) => endOf(job) === undefined);
  const expired = [
    ...oldest(jobs, "Complete", cronJob.spec?.successfulJobsHistoryLimit),
    ...oldest(jobs, "Failed", cronJob.spec?.failedJobsHistoryLimit),
  ];
  const due = planRun(observed, active);
  const replaced = new Set(due.actions.filter(({ verb }) => verb === "delete").map(({ object }) => object));
  return {
    actions: [...expired.map((job) => deletion(job, "the history is longer than its limit")), ...due.actions],
    events: [...eventsAboutJobs(observed, known), ...due.events],
    status: (failure, written) => {
      const made = failure === undefined ? written.filter((object) => isRunOf(cronJob, object)) : [];
      const running = active.filter((job) => failure !== undefined || !replaced.has(job));
      return {
        ...cronJob.status,
        active: [...running, ...made].map((job) => jobReference(job)),
        ...(failure === undefined && due.startedAtMs !== undefined && { lastScheduleTime: formatTime(due.startedAtMs) }),
        lastSuccessfulTime: lastSuccess(cronJob, jobs),
      } satisfies batchv1.CronJobStatus;
    },
    ...(due.requeueAfterMs !== undefined && { requeueAfterMs: due.requeueAfterMs }),
  };
}

function planRun({ object: cronJob, jobNamed, nowMs }: ObservedCronJob, active: readonly batchv1.Job[]): Due {
  const { metadata, spec, status } = cronJob;
  const nothing: Due = { actions: [], events: [] };
  if (metadata?.deletionTimestamp !== undefined || spec === undefined) return nothing;
  const { timeZone, concurrencyPolicy, startingDeadlineSeconds } = spec;
  const warn = (reason: string, message: string): Due => ({ ...nothing, events: [{ type: "Warning", reason, message }] });
  if (timeZone !== undefined && !isTimeZone(timeZone))
    return warn("UnknownTimeZone", `invalid timeZone: ${JSON.stringify(timeZone)}: unknown time zone ${timeZone}`);
  if (spec.suspend === true) return nothing;
  let schedule: CronSchedule;
  try {
    schedule = parseCronSchedule(spec.schedule, timeZone);
  } catch (error) {
    return warn("UnparseableSchedule", `unparseable schedule: ${JSON.stringify(spec.schedule)} : ${(error as Error).message}`);
  }
  const lastMs = parseTime(status?.lastScheduleTime) ?? parseTime(metadata?.creationTimestamp) ?? nowMs;
  const deadlineMs = startingDeadlineSeconds === undefined ? 0 : nowMs - startingDeadlineSeconds * 1000;
  const run = findDueRun(schedule, Math.max(lastMs, deadlineMs), nowMs);
  // "@every" counts from the last run, and what is overdue waits for nobody.
  const nextMs = schedule.next((run?.atMs ?? (schedule.next(lastMs) ?? 0) > nowMs) ? lastMs : nowMs);
  const idle: Due = nextMs === undefined ? nothing : { ...nothing, requeueAfterMs: Math.max(nextMs - nowMs, 0) + SLACK_MS };
  if (run === undefined) return idle;
  const events: PlannedEvent[] = run.hasMissedMany
    ? [
        {
          type: "Warning",
          reason: "TooManyMissedTimes",
          message: "too many missed start times. Set or decrease .spec.startingDeadlineSeconds or check clock skew",
        },
      ]
    : [];
  const job = newJob(cronJob, run.atMs);
  // Somebody made it: this run is settled.
  if (jobNamed(job.metadata?.name ?? "") !== undefined) return { ...idle, events, startedAtMs: run.atMs };
  if (concurrencyPolicy === "Forbid" && active.length > 0) {
    const message = "Not starting job because prior execution is running and concurrency policy is Forbid";
    return { ...idle, events: [...events, { type: "Normal", reason: "JobAlreadyActive", message }] };
  }
  const replaced = concurrencyPolicy === "Replace" ? active : [];
  const creation: Action = {
    verb: "create",
    resource: resources.jobs,
    object: job,
    because: `it was scheduled for ${formatTime(run.atMs)}`,
    report: {
      done: { reason: "SuccessfulCreate", text: "Created job " },
      failed: { reason: "FailedCreate", text: "Error creating job: " },
    },
  };
  return {
    ...idle,
    events,
    startedAtMs: run.atMs,
    actions: [...replaced.map((earlier) => deletion(earlier, "the next run replaces it")), creation],
  };
}

function newJob(cronJob: batchv1.CronJob, atMs: number): batchv1.Job {
  const { metadata, spec } = cronJob.spec?.jobTemplate ?? {};
  const { name = "", namespace } = cronJob.metadata ?? {};
  return {
    ...JOB_KIND,
    metadata: {
      name: `${name}-${Math.floor(atMs / 60_000)}`,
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

/** Events for what changed since the status was written. */
function eventsAboutJobs({ object: cronJob, jobs }: ObservedCronJob, known: ReadonlySet<string | undefined>): PlannedEvent[] {
  const events: PlannedEvent[] = [];
  for (const job of jobs) {
    const { name = "", uid } = job.metadata ?? {};
    const end = endOf(job);
    if (end !== undefined && known.has(uid))
      events.push({ type: "Normal", reason: "SawCompletedJob", message: `Saw completed job: ${name}, condition: ${end.type}` });
    if (end === undefined && !known.has(uid) && !isRunOf(cronJob, job))
      events.push({
        type: "Warning",
        reason: "UnexpectedJob",
        message: `Saw a job that the controller did not create or forgot: ${name}`,
      });
  }
  const there = new Set(jobs.map(({ metadata }) => metadata?.uid));
  for (const { name, uid } of cronJob.status?.active ?? [])
    if (!there.has(uid)) events.push({ type: "Normal", reason: "MissingJob", message: `Active job went missing: ${name ?? ""}` });
  return events;
}

/** Has the name of one of its runs. */
function isRunOf(cronJob: batchv1.CronJob, job: KubeObject): boolean {
  const { name = "", uid } = cronJob.metadata ?? {};
  const jobName = job.metadata?.name ?? "";
  return jobName.startsWith(`${name}-`) && /^\d+$/.test(jobName.slice(name.length + 1)) && controllerOf(job)?.uid === uid;
}

function jobReference(job: KubeObject): corev1.ObjectReference {
  return referenceTo(job, JOB_KIND);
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
  return ended
    .sort((a, b) => (rank(a) < rank(b) ? -1 : 1))
    .slice(0, Math.max(0, ended.length - limit))
    .filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
}

function lastSuccess({ status }: batchv1.CronJob, jobs: readonly batchv1.Job[]): string | undefined {
  const times = jobs.filter((job) => endOf(job)?.type === "Complete").map((job) => job.status?.completionTime);
  // As text they sort by time.
  return [status?.lastSuccessfulTime, ...times]
    .filter((time) => time !== undefined)
    .sort()
    .at(-1);
}
