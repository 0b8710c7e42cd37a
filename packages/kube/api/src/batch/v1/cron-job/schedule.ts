// Cron schedules: what an expression means, and when it is due next in a time zone. Pure.
//
// CS1. Time goes on while clocks are set: an hour that is skipped has no runs, one that comes twice has them twice.
// Source: github.com/robfig/cron/v3 (what the fields may hold, and its texts).

import { parseDurationNs } from "@lenj/apimachinery";
import { attempt } from "@lenj/base";

const MINUTE_MS = 60_000;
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
  if (text.startsWith("@every ")) return every(text.slice("@every ".length));
  const expression = text.startsWith("@") ? named[text] : text;
  if (expression === undefined) throw new Error(`unrecognized descriptor: ${text}`);
  const parts = expression.trim().split(/\s+/);
  if (parts.length !== 5) throw new Error(`expected exactly 5 fields, found ${parts.length}: [${parts.join(" ")}]`);
  const [minute, hour, day, month, weekday] = Object.values(bounds).map((range, position) => parseField(parts[position] ?? "", range)) as [
    Field,
    Field,
    Field,
    Field,
    Field,
  ];
  const read = localTimeReader(timeZone);
  const isDay = (local: LocalTime): boolean => {
    const [byDay, byWeekday] = [day.values.has(local.day), weekday.values.has(local.weekday)];
    return day.isAny || weekday.isAny ? byDay && byWeekday : byDay || byWeekday;
  };
  return {
    next: (afterMs) => {
      let atMs = (Math.floor(afterMs / MINUTE_MS) + 1) * MINUTE_MS;
      const yearMax = read(atMs).year + SEARCH_YEARS;
      for (let local = read(atMs); local.year <= yearMax; local = read(atMs)) {
        if (!month.values.has(local.month)) atMs = startOfDay(atMs, daysInMonth(local) - local.day + 1, read);
        else if (!isDay(local)) atMs = startOfDay(atMs, 1, read);
        else if (!hour.values.has(local.hour)) atMs += (60 - local.minute) * MINUTE_MS;
        else if (!minute.values.has(local.minute)) atMs += MINUTE_MS;
        else return atMs;
      }
      return undefined;
    },
  };
}

function every(text: string): CronSchedule {
  const periodMs = Math.max(1_000, Math.floor(Number(parseDurationNs(text)) / 1e9) * 1_000);
  return { next: (afterMs) => Math.floor(afterMs / 1_000) * 1_000 + periodMs };
}

function parseField(text: string, range: Bounds): Field {
  const values = new Set<number>();
  let isAny = false;
  for (const part of text.split(",").filter((entry) => entry !== "")) {
    const [ends = "", stepText, ...more] = part.split("/");
    const [low = "", high, ...rest] = ends.split("-");
    if (more.length > 0) throw new Error(`too many slashes: ${part}`);
    if (rest.length > 0) throw new Error(`too many hyphens: ${part}`);
    const isStar = low === "*" || low === "?";
    const step = stepText === undefined ? 1 : parseNumber(stepText, {});
    const first = isStar ? range.min : parseNumber(low, range);
    const single = stepText === undefined ? first : range.max;
    const last = isStar ? range.max : high === undefined ? single : parseNumber(high, range);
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
  if (/^-\d+$/.test(text)) throw new Error(`negative number (${text}) not allowed: ${text}`);
  if (!/^\+?\d+$/.test(text))
    throw new Error(`failed to parse int from ${text}: strconv.Atoi: parsing ${JSON.stringify(text)}: invalid syntax`);
  return Number(text);
}

interface LocalTime {
  readonly year: number;
  readonly month: number;
  readonly day: number;
  readonly weekday: number;
  readonly hour: number;
  readonly minute: number;
}

type LocalTimeReader = (atMs: number) => LocalTime;

function localTimeReader(timeZone: string | undefined): LocalTimeReader {
  const ofUTC = (atMs: number): LocalTime => {
    const date = new Date(atMs);
    return {
      year: date.getUTCFullYear(),
      month: date.getUTCMonth() + 1,
      day: date.getUTCDate(),
      weekday: date.getUTCDay(),
      hour: date.getUTCHours(),
      minute: date.getUTCMinutes(),
    };
  };
  if (timeZone === undefined) return ofUTC;
  const numeric = "numeric" as const;
  const fields = { year: numeric, month: numeric, day: numeric, hour: numeric, minute: numeric };
  const format = new Intl.DateTimeFormat("en-US", { timeZone, hourCycle: "h23", ...fields });
  return (atMs) => {
    const parts = new Map(format.formatToParts(atMs).map(({ type, value }) => [type, Number(value)]));
    const of = (type: Intl.DateTimeFormatPartTypes): number => parts.get(type) ?? 0;
    return ofUTC(Date.UTC(of("year"), of("month") - 1, of("day"), of("hour"), of("minute")));
  };
}

export function isTimeZone(name: string): boolean {
  return attempt(() => name !== "" && new Intl.DateTimeFormat("en-US", { timeZone: name }) !== undefined) ?? false;
}

const threeLetterZones = ["CET", "EET", "EST", "GMT", "HST", "MET", "MST", "PRC", "ROC", "ROK", "UCT", "UTC", "WET"];

/** Stricter than isTimeZone: Intl also takes any letter case, offsets, and legacy names such as PST that the tz database does not have. */
export function isTZDatabaseName(name: string): boolean {
  if (!isTimeZone(name) || !/^[A-Z][\w+-]*(\/[A-Z][\w+-]*)*$/.test(name) || name.startsWith("SystemV/")) return false;
  if (name.length === 3) return threeLetterZones.includes(name);
  const canonical = new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions().timeZone;
  if (canonical.toLowerCase() === name.toLowerCase()) return canonical === name;
  // Intl does not tell how an alias is spelled. Only one has a word in capitals.
  return name === "NZ-CHAT" || !/[A-Z]{4}/.test(name);
}

function daysInMonth({ year, month }: LocalTime): number {
  return new Date(Date.UTC(year, month, 0)).getUTCDate();
}

/** The first minute of the day that comes `days` after this one, also where clocks are set in between. */
function startOfDay(atMs: number, days: number, read: LocalTimeReader): number {
  const sinceMidnightMs = (time: LocalTime): number => (time.hour * 60 + time.minute) * MINUTE_MS;
  const nextMs = atMs - sinceMidnightMs(read(atMs)) + days * 1440 * MINUTE_MS;
  const local = read(nextMs);
  // An hour late or early, as clocks were put forward or back.
  if (local.hour >= 12) return nextMs + (1440 * MINUTE_MS - sinceMidnightMs(local));
  const midnightMs = nextMs - sinceMidnightMs(local);
  return read(midnightMs).day === local.day ? midnightMs : nextMs;
}
