// When a CronJob runs. Pure. Source: pkg/controller/cronjob/utils.go.
import { type DueRun, findDueRun } from "@lenj/api/cron-runs";
import { type CronSchedule, isTimeZone, parseCronSchedule } from "@lenj/api/cron-schedule";
import type { PlannedEvent } from "@lenj/controller-runtime";
import type { batchv1 } from "@lenj/proto/k8s";
import { parseTime } from "../../core/time.js";

/** A little after the full minute, as clocks differ. */
const SLACK_MS = 100;

export interface Timetable {
  /** The latest run that has not started, unless it is past its starting deadline. */
  readonly due?: DueRun | undefined;
  /** Until the first run that is still to come. */
  readonly nextInMs?: number | undefined;
  /** Why it never runs. */
  readonly warning?: PlannedEvent;
}

/** `localZone` is for a CronJob without `timeZone`. */
export function timetableOf({ metadata, spec, status }: batchv1.CronJob, nowMs: number, localZone: string | undefined): Timetable {
  const { schedule: text = "", timeZone, startingDeadlineSeconds } = spec ?? {};
  const warn = (reason: string, message: string): Timetable => ({ warning: { type: "Warning", reason, message } });
  if (timeZone !== undefined && !isTimeZone(timeZone))
    return warn("UnknownTimeZone", `invalid timeZone: ${JSON.stringify(timeZone)}: unknown time zone ${timeZone}`);
  if (spec?.suspend === true) return {};
  let schedule: CronSchedule;
  try {
    schedule = parseCronSchedule(text, timeZone ?? localZone);
  } catch (error) {
    return warn("UnparseableSchedule", `unparseable schedule: ${JSON.stringify(text)} : ${(error as Error).message}`);
  }
  const lastMs = parseTime(status?.lastScheduleTime) ?? parseTime(metadata?.creationTimestamp) ?? nowMs;
  // "@every" counts from the last run, whether or not that started.
  const nextMs = schedule.next(findDueRun(schedule, lastMs, nowMs)?.atMs ?? lastMs);
  if (nextMs === undefined)
    return warn("InvalidSchedule", `invalid schedule: ${text} : time difference between two schedules is less than 1 second`);
  const deadlineMs = startingDeadlineSeconds === undefined ? lastMs : nowMs - startingDeadlineSeconds * 1000;
  const due = findDueRun(schedule, Math.max(lastMs, deadlineMs), nowMs);
  return { due: due?.isOverlooked ? undefined : due, nextInMs: nextMs - nowMs + SLACK_MS };
}
