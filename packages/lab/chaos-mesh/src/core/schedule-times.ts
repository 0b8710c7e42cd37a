// When a Schedule starts its runs. Pure.
import { findDueRun } from "@lenj/api/cron-runs";
import { parseSchedule } from "./cron.js";
import type { Schedule } from "./read.js";

export interface ScheduleTimes {
  /** The latest start that has passed, unless its deadline has passed too. Earlier ones are dropped. */
  readonly dueMs: number | undefined;
  readonly nextMs: number | undefined;
}

/** `lastMs`: the time of the previous run, or of the Schedule's creation. */
export function scheduleTimes({ schedule, startingDeadlineSeconds }: Schedule, lastMs: number, nowMs: number): ScheduleTimes {
  const cron = parseSchedule(schedule);
  const atMs = findDueRun(cron, lastMs, nowMs)?.atMs;
  const isLate = nowMs - (atMs ?? nowMs) > (startingDeadlineSeconds ?? Number.POSITIVE_INFINITY) * 1_000;
  return { dueMs: isLate ? undefined : atMs, nextMs: cron.next(atMs ?? lastMs) };
}

/** When the runs of a Schedule that is created at `startMs` would start, in milliseconds from then and below `lengthMs`. */
export function scheduleOffsets(schedule: Schedule, startMs: number, lengthMs: number): number[] {
  const { isOneShot, durationMs = Number.POSITIVE_INFINITY } = schedule.chaos;
  const blockedMs = isOneShot || schedule.concurrencyPolicy === "Allow" ? 0 : durationMs;
  // Like a creationTimestamp, so that "@every 5s" gives the same offsets in every run.
  const originMs = startMs - (startMs % 1_000);
  const offsets: number[] = [];
  for (let lastMs = originMs, nowMs = originMs; nowMs < originMs + lengthMs;) {
    const { dueMs, nextMs = Number.POSITIVE_INFINITY } = scheduleTimes(schedule, lastMs, nowMs);
    if (dueMs !== undefined) offsets.push(nowMs - originMs);
    [lastMs, nowMs] = dueMs === undefined ? [lastMs, nextMs] : [dueMs, nowMs + blockedMs];
  }
  return offsets;
}
