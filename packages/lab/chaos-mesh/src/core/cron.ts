// Chaos Mesh's schedules: those of a CronJob, with an optional time zone and an optional first field for seconds. Pure.
import { type CronSchedule, parseCronSchedule } from "@lenj/api/cron-schedule";

const minuteMs = 60_000;

/** Throws an Error that says what is wrong. */
export function parseSchedule(text: string): CronSchedule {
  const [, timeZone, expression = ""] = /^(?:(?:CRON_)?TZ=(\S+)\s+)?(.*)$/s.exec(text.trim()) ?? [];
  const [first, ...rest] = expression.split(/\s+/);
  if (rest.length !== 5) return parseCronSchedule(expression, timeZone);
  const minutes = parseCronSchedule(rest.join(" "), timeZone);
  // Seconds in a minute have the syntax of minutes in an hour.
  const slowed = parseCronSchedule(`${first} * * * *`);
  const nextSecondMs = (afterMs: number): number => (slowed.next(afterMs * 60) ?? Number.POSITIVE_INFINITY) / 60;
  return {
    next: (afterMs) => {
      const startMs = afterMs - (afterMs % minuteMs);
      const offsetMs = nextSecondMs(afterMs - startMs);
      if (offsetMs < minuteMs && minutes.next(startMs - 1) === startMs) return startMs + offsetMs;
      const nextMs = minutes.next(afterMs);
      return nextMs === undefined ? undefined : nextMs + nextSecondMs(-1);
    },
  };
}
