// Which run of a schedule is due now. Pure. Source: pkg/controller/cronjob/utils.go mostRecentScheduleTime.
import type { CronSchedule } from "./schedule.js";

/** More than these in a row are not made up for, but told of. */
const MISSED_MAX = 100;

export interface DueRun {
  readonly atMs: number;
  readonly hasMissedMany: boolean;
  /** The CronJob controller takes the first gap between runs for the period, searches only the last one or two, and does not find this run. */
  readonly isOverlooked: boolean;
}

/** The latest run after `sinceMs` and not after `nowMs`; earlier ones are dropped. */
export function findDueRun(schedule: CronSchedule, sinceMs: number, nowMs: number): DueRun | undefined {
  const first = schedule.next(sinceMs);
  if (first === undefined || first > nowMs) return undefined;
  const second = schedule.next(first) ?? Number.POSITIVE_INFINITY;
  if (second > nowMs) return { atMs: first, hasMissedMany: false, isOverlooked: false };
  const missed = Math.floor((nowMs - first) / (second - first)) + 1;
  // A jump by whole periods keeps those of "@every" in step; where periods differ the runs from there on are looked through.
  let atMs = first;
  for (let periods = missed - 1; periods > 0 && atMs === first; periods = Math.floor(periods / 2)) {
    const candidate = schedule.next(first + (periods - 1) * (second - first));
    if (candidate !== undefined && candidate <= nowMs) atMs = candidate;
  }
  for (let next = schedule.next(atMs); next !== undefined && next <= nowMs; next = schedule.next(next)) atMs = next;
  return { atMs, hasMissedMany: missed > MISSED_MAX, isOverlooked: atMs <= first + (missed - 2) * (second - first) };
}
