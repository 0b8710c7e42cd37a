// Durations and timestamps, and their parts in a time zone.
import { attempt, formatFixed, getOrInsert, isTZDatabaseName, parseDurationNs, quote } from "@lenj/base";
import { CelError } from "../errors.js";
import { isInt64 } from "../numbers.js";
import { member, type Overload } from "../overload.js";
import { DurationValue, TimestampValue } from "../values.js";

const second = 1_000_000_000n;
/** Years 1 to 9999. */
const earliest = -62_135_596_800n * second;
const latest = 253_402_300_800n * second;

export function checkedTime(nanoseconds: bigint, zoneMinutes = 0): TimestampValue {
  if (nanoseconds < earliest || nanoseconds >= latest) throw new CelError("timestamp overflow");
  return new TimestampValue(nanoseconds, zoneMinutes);
}

export function parseDuration(text: string): DurationValue | undefined {
  return attempt(() => new DurationValue(parseDurationNs(text)));
}

/** Go adds the whole units and the rest as doubles, which can round up. */
const inUnits = (nanoseconds: bigint, unit: bigint): number => Number(nanoseconds / unit) + Number(nanoseconds % unit) / Number(unit);

export function formatDuration({ nanoseconds }: DurationValue): string {
  const seconds = inUnits(nanoseconds, second);
  return `${String(seconds).includes("e") ? formatFixed(seconds, 9).replace(/0+$/, "") : seconds}s`;
}

/** For each unit of the OpenAPI format `duration`, its names and its nanoseconds. */
const unitWords: readonly (readonly [RegExp, bigint])[] = [
  [/^(ns$|nano)/, 1n],
  [/^([u\u00b5]s$|micro)/, 1_000n],
  [/^(ms$|milli)/, 1_000_000n],
  [/^(s$|sec)/, second],
  [/^(m$|min)/, 60n * second],
  [/^(hr?$|hour)/, 3_600n * second],
  [/^(d$|day)/, 86_400n * second],
  [/^(wk?$|week)/, 604_800n * second],
];

/** Go's form, or numbers with unit words, such as "2 days". Source: k8s.io/kube-openapi pkg/validation/strfmt. */
export function parseSchemaDuration(text: string): DurationValue | undefined {
  const terms = [...text.toLowerCase().matchAll(/(\d+)\s*([a-z\u00b5]+)/g)].map(
    ([, count = "", unit = ""]) => [BigInt(count), unit] as const,
  );
  const parts = terms.flatMap(([count, unit]) =>
    unitWords.flatMap(([names, nanoseconds]) => (names.test(unit) ? count * nanoseconds : [])),
  );
  if (parts.length === 0 || terms.some(([count]) => count >= 1n << 63n)) return parseDuration(text);
  const total = parts.reduce((sum, part) => sum + part);
  return parseDuration(text) ?? new DurationValue(BigInt.asIntN(64, total));
}

const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T(\d\d?):(\d\d):(\d\d)(?:[.,](\d+))?(Z|[+-]\d\d:\d\d)$/;

/** Undefined for texts that are no time; times out of range throw. */
export function parseTimestamp(text: string): TimestampValue | undefined {
  const time = parseTime(text);
  return time && checkedTime(time.nanoseconds, time.zoneMinutes);
}

export function parseTime(text: string): TimestampValue | undefined {
  const match = rfc3339.exec(text);
  if (match === null) return undefined;
  const [year, month, day, hour, minute, seconds] = match.slice(1, 7).map(Number) as [number, number, number, number, number, number];
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (month < 1 || month > 12 || day < 1 || date.getUTCDate() !== day || hour > 23 || minute > 59 || seconds > 59) return undefined;
  const zone = match[8] as string;
  const [zoneHours, zoneMinutes] = zone === "Z" ? [0, 0] : [Number(zone.slice(1, 3)), Number(zone.slice(4))];
  if (zoneHours > 24 || zoneMinutes > 60) return undefined;
  const offset = (zone.startsWith("-") ? -1 : 1) * (zoneHours * 60 + zoneMinutes);
  const unix = date.getTime() / 1000 + hour * 3600 + (minute - offset) * 60 + seconds;
  return new TimestampValue(BigInt(unix) * second + BigInt((match[7] ?? "").slice(0, 9).padEnd(9, "0")), offset);
}

export function formatTimestamp({ nanoseconds, zoneMinutes }: TimestampValue): string {
  const fraction = ((nanoseconds % second) + second) % second;
  const date = new Date(Number((nanoseconds - fraction) / 1_000_000n) + zoneMinutes * 60_000);
  const text = date.toISOString().slice(0, 19);
  const zone = zoneMinutes === 0 ? "Z" : formatZone(zoneMinutes);
  return fraction === 0n ? text + zone : `${text}.${String(fraction).padStart(9, "0").replace(/0+$/, "")}${zone}`;
}

function formatZone(minutes: number): string {
  const [hours, rest] = [Math.trunc(Math.abs(minutes) / 60), Math.abs(minutes) % 60].map((part) => String(part).padStart(2, "0"));
  return `${minutes < 0 ? "-" : "+"}${hours}:${rest}`;
}

type Part = (date: Date) => number;

const parts: readonly (readonly [name: string, id: string, part: Part])[] = [
  ["getFullYear", "timestamp_to_year", (date) => date.getUTCFullYear()],
  ["getMonth", "timestamp_to_month", (date) => date.getUTCMonth()],
  ["getDayOfYear", "timestamp_to_day_of_year", dayOfYear],
  ["getDayOfMonth", "timestamp_to_day_of_month", (date) => date.getUTCDate() - 1],
  ["getDate", "timestamp_to_day_of_month_1_based", (date) => date.getUTCDate()],
  ["getDayOfWeek", "timestamp_to_day_of_week", (date) => date.getUTCDay()],
  ["getHours", "timestamp_to_hours", (date) => date.getUTCHours()],
  ["getMinutes", "timestamp_to_minutes", (date) => date.getUTCMinutes()],
  ["getSeconds", "timestamp_to_seconds", (date) => date.getUTCSeconds()],
  ["getMilliseconds", "timestamp_to_milliseconds", (date) => date.getUTCMilliseconds()],
];

const units: readonly (readonly [name: string, id: string, nanoseconds: bigint])[] = [
  ["getHours", "duration_to_hours", 3600n * second],
  ["getMinutes", "duration_to_minutes", 60n * second],
  ["getSeconds", "duration_to_seconds", second],
  ["getMilliseconds", "duration_to_milliseconds", 1_000_000n],
];

export const timeFunctions: readonly Overload[] = [
  ...parts.flatMap(([name, id, part]) => [
    member(name, id, "timestamp -> int", (time: TimestampValue) => BigInt(part(dateIn(time, "UTC")))),
    member(name, `${id}_with_tz`, "timestamp, string -> int", (time: TimestampValue, zone: string) => BigInt(part(dateIn(time, zone)))),
  ]),
  ...units.map(([name, id, size]) =>
    member(name, id, "duration -> int", ({ nanoseconds }: DurationValue) =>
      name === "getMilliseconds" ? nanoseconds / size : BigInt(Math.trunc(inUnits(nanoseconds, size))),
    ),
  ),
];

function dayOfYear(date: Date): number {
  const start = new Date(0);
  start.setUTCFullYear(date.getUTCFullYear(), 0, 1);
  return Math.floor((date.getTime() - start.getTime()) / 86_400_000);
}

/** A date whose UTC parts are those of the time zone. */
function dateIn({ nanoseconds }: TimestampValue, zone: string): Date {
  const fraction = ((nanoseconds % 1_000_000n) + 1_000_000n) % 1_000_000n;
  const unixMs = Number((nanoseconds - fraction) / 1_000_000n);
  return new Date(unixMs + zoneOffsetSeconds(zone, unixMs) * 1000);
}

function integerOf(text: string): bigint {
  const problem = /^[+-]?\d+$/.test(text) ? !isInt64(BigInt(text)) && "value out of range" : "invalid syntax";
  if (problem) throw new CelError(`strconv.Atoi: parsing ${quote(text)}: ${problem}`);
  return BigInt(text);
}

const zoneFormats = new Map<string, Intl.DateTimeFormat>();

/** The local zone of an API server is UTC. */
function zoneOffsetSeconds(zone: string, unixMs: number): number {
  if (["UTC", "", "Local"].includes(zone)) return 0;
  const colon = zone.indexOf(":");
  if (colon >= 0) {
    const minutes = integerOf(zone.slice(0, colon)) * 60n + (zone.startsWith("-") ? -1n : 1n) * integerOf(zone.slice(colon + 1));
    return Number(BigInt.asIntN(64, minutes * 60n * second) / second);
  }
  if (/^[/\\]|\.\./.test(zone)) throw new CelError("time: invalid location name");
  const format = getOrInsert(zoneFormats, zone, () => {
    if (!isTZDatabaseName(zone)) throw new CelError(`unknown time zone ${zone}`);
    return new Intl.DateTimeFormat("en-US", { timeZone: zone, timeZoneName: "longOffset" });
  });
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /([+-])(\d\d):(\d\d)(?::(\d\d))?/.exec(format.format(unixMs)) ?? [];
  return (sign === "-" ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}
