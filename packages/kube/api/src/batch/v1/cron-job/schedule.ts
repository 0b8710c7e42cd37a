// Cron schedules: what an expression means, and when it is due next in a time zone. Pure.
//
// CS1. Time goes on while clocks are set: an hour that is skipped has no runs, one that comes twice has them twice.
// CS2. The search takes the same steps as upstream's, which can miss a run where clocks are set at midnight.
// Source: github.com/robfig/cron/v3 (what the fields may hold, and its texts).

import { parseDurationNs } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;
/** A date that does not come in five years (30 February) never does. */
const SEARCH_YEARS = 5;

export interface CronSchedule {
  /** The first time after this one; undefined: never. */
  next(afterMs: number): number | undefined;
}

interface Bounds {
  readonly min: number;
  readonly max: number;
  readonly names?: readonly string[];
}

const months = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
const weekdays = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"];
const bounds = {
  minute: { min: 0, max: 59 },
  hour: { min: 0, max: 23 },
  day: { min: 1, max: 31 },
  month: { min: 1, max: 12, names: months },
  weekday: { min: 0, max: 6, names: weekdays },
} as const satisfies Record<string, Bounds>;

const named: Readonly<Record<string, string>> = {
  "@yearly": "0 0 1 1 *",
  "@annually": "0 0 1 1 *",
  "@monthly": "0 0 1 * *",
  "@weekly": "0 0 * * 0",
  "@daily": "0 0 * * *",
  "@midnight": "0 0 * * *",
  "@hourly": "0 * * * *",
};

interface Field {
  readonly values: ReadonlySet<number>;
  /** Says nothing: of day and weekday the other one decides alone. */
  readonly isAny: boolean;
}

/** Throws an Error that says what is wrong. */
export function parseCronSchedule(text: string, timeZone?: string): CronSchedule {
  if (text === "") throw new Error("empty spec string");
  if (text.startsWith("@every ")) return every(text);
  const expression = text.startsWith("@") ? named[text] : text;
  if (expression === undefined) throw new Error(`unrecognized descriptor: ${text}`);
  const parts = expression.match(/\P{White_Space}+/gu) ?? [];
  if (parts.length !== 5) throw new Error(`expected exactly 5 fields, found ${parts.length}: [${parts.join(" ")}]`);
  const [minute, hour, day, month, weekday] = Object.values(bounds).map((range, position) => parseField(parts[position] ?? "", range)) as [
    Field,
    Field,
    Field,
    Field,
    Field,
  ];
  const toWall = wallClockOf(timeZone);
  const units = unitsOf({ minute, hour, day, month, weekday }, toWall);
  return { next: (afterMs) => search(floor(afterMs, 1_000) + 1_000, units, (atMs) => new Date(toWall(atMs))) };
}

const floor = (atMs: number, unitMs: number): number => Math.floor(atMs / unitMs) * unitMs;

function unitsOf({ minute, hour, day, month, weekday }: Record<keyof typeof bounds, Field>, toWall: (atMs: number) => number): Unit[] {
  const isDay = (local: Date): boolean => {
    const [byDay, byWeekday] = [day.values.has(local.getUTCDate()), weekday.values.has(local.getUTCDay())];
    return day.isAny || weekday.isAny ? byDay && byWeekday : byDay || byWeekday;
  };
  const read = (atMs: number): Date => new Date(toWall(atMs));
  // A wall time that is skipped or comes twice gets the offset that Go gives it.
  const fromWall = (wallMs: number): number => wallMs - offsetAt(wallMs - offsetAt(wallMs));
  const offsetAt = (atMs: number): number => toWall(atMs) - atMs;
  const midnightOf = (atMs: number): number => floor(toWall(atMs), DAY_MS);
  return [
    {
      isDue: (local) => month.values.has(local.getUTCMonth() + 1),
      start: (atMs) => fromWall(new Date(midnightOf(atMs)).setUTCDate(1)),
      next: (atMs) => fromWall(read(atMs).setUTCMonth(read(atMs).getUTCMonth() + 1)),
      isFirst: (local) => local.getUTCMonth() === 0,
    },
    {
      isDue: isDay,
      start: (atMs) => fromWall(midnightOf(atMs)),
      next(atMs) {
        const nextMs = fromWall(toWall(atMs) + DAY_MS);
        const hours = read(nextMs).getUTCHours();
        return nextMs + (hours > 12 ? 24 - hours : -hours) * HOUR_MS;
      },
      isFirst: (local) => local.getUTCDate() === 1,
    },
    {
      isDue: (local) => hour.values.has(local.getUTCHours()),
      start: (atMs) => fromWall(floor(toWall(atMs), HOUR_MS)),
      next: (atMs) => atMs + HOUR_MS,
      isFirst: (local) => local.getUTCHours() === 0,
    },
    {
      isDue: (local) => minute.values.has(local.getUTCMinutes()),
      start: (atMs) => floor(atMs, MINUTE_MS),
      next: (atMs) => atMs + MINUTE_MS,
      isFirst: (local) => local.getUTCMinutes() === 0,
    },
    {
      isDue: (local) => local.getUTCSeconds() === 0,
      start: (atMs) => atMs,
      next: (atMs) => atMs + MINUTE_MS - read(atMs).getUTCSeconds() * 1_000,
      isFirst: () => true,
    },
  ];
}

/** One field of a schedule, from months to seconds. `local` has the wall clock in its UTC fields. */
interface Unit {
  isDue(local: Date): boolean;
  start(atMs: number): number;
  next(atMs: number): number;
  /** Whether a larger unit has just begun. */
  isFirst(local: Date): boolean;
}

function search(fromMs: number, units: readonly Unit[], read: (atMs: number) => Date): number | undefined {
  let [atMs, local, hasMoved] = [fromMs, read(fromMs), false];
  const yearMax = local.getUTCFullYear() + SEARCH_YEARS;
  const reach = (unit: Unit): boolean => {
    while (!unit.isDue(local)) {
      const nextMs = unit.next(hasMoved ? atMs : unit.start(atMs));
      // A whole day that a zone skips would be tried for ever.
      atMs = hasMoved && nextMs <= atMs ? atMs + DAY_MS : nextMs;
      [local, hasMoved] = [read(atMs), true];
      if (unit.isFirst(local)) return false;
    }
    return true;
  };
  while (local.getUTCFullYear() <= yearMax) if (units.every(reach)) return atMs;
  return undefined;
}

function every(text: string): CronSchedule {
  try {
    const periodMs = Math.max(1_000, Math.floor(Number(parseDurationNs(text.slice("@every ".length))) / 1e9) * 1_000);
    return { next: (afterMs) => floor(afterMs, 1_000) + periodMs };
  } catch (error) {
    throw new Error(`failed to parse duration ${text}: ${(error as Error).message}`);
  }
}

function parseField(text: string, range: Bounds): Field {
  const values = new Set<number>();
  let isAny = false;
  for (const part of text.split(",").filter((entry) => entry !== "")) {
    const [ends = "", stepText, ...more] = part.split("/");
    const [low = "", high, ...rest] = ends.split("-");
    const isStar = low === "*" || low === "?";
    const first = isStar ? range.min : parseNumber(low, range);
    if (rest.length > 0 && !isStar) throw new Error(`too many hyphens: ${part}`);
    const single = stepText === undefined ? first : range.max;
    const last = isStar ? range.max : high === undefined ? single : parseNumber(high, range);
    if (more.length > 0) throw new Error(`too many slashes: ${part}`);
    const step = stepText === undefined ? 1 : parseNumber(stepText, {});
    if (first < range.min) throw new Error(`beginning of range (${first}) below minimum (${range.min}): ${part}`);
    if (last > range.max) throw new Error(`end of range (${last}) above maximum (${range.max}): ${part}`);
    if (first > last) throw new Error(`beginning of range (${first}) beyond end of range (${last}): ${part}`);
    if (step === 0) throw new Error(`step of range should be a positive number: ${part}`);
    for (let value = first; value <= last; value += step) values.add(value);
    isAny ||= isStar && step === 1;
  }
  return { values, isAny };
}

function parseNumber(text: string, { min = 0, names = [] }: Partial<Bounds>): number {
  const position = names.indexOf(text.toLowerCase());
  if (position >= 0) return position + min;
  const value = Number(text);
  const problem = !/^[+-]?\d+$/.test(text) ? "invalid syntax" : Math.abs(value) >= 2 ** 63 ? "value out of range" : undefined;
  if (problem !== undefined) throw new Error(`failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: ${problem}`);
  if (value < 0) throw new Error(`negative number (${value}) not allowed: ${text}`);
  return value;
}

/** From a time in whole seconds to what the zone's clocks show, as if that were UTC. */
function wallClockOf(timeZone: string | undefined): (atMs: number) => number {
  if (timeZone === undefined) return (atMs) => atMs;
  const numeric = "numeric" as const;
  const fields = { year: numeric, month: numeric, day: numeric, hour: numeric, minute: numeric, second: numeric };
  const format = new Intl.DateTimeFormat("en-US", { timeZone, hourCycle: "h23", ...fields });
  return (atMs) => {
    const parts = new Map(format.formatToParts(atMs).map(({ type, value }) => [type, Number(value)]));
    const of = (type: Intl.DateTimeFormatPartTypes): number => parts.get(type) ?? 0;
    return Date.UTC(of("year"), of("month") - 1, of("day"), of("hour"), of("minute"), of("second"));
  };
}

export function isTimeZone(name: string): boolean {
  return attempt(() => name !== "" && new Intl.DateTimeFormat("en-US", { timeZone: name }) !== undefined) ?? false;
}
