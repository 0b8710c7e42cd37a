// Reading and writing the scalar texts of the API: times, durations, base64. Results are the texts the Go implementation prints.

import { parseDurationNs as parseGoDurationNs, succeeds } from "@lenj/base";
import { SchemaError } from "./errors.js";

const secondsLayout = "2006-01-02T15:04:05Z07:00";
const microLayout = "2006-01-02T15:04:05.000000Z07:00";
const rfc3339 = /^(\d{4})-(\d\d)-(\d\d)T(\d\d):(\d\d):(\d\d)(\.\d+)?(Z|[+-]\d\d:\d\d)$/;

/** Any RFC 3339 time -> "2024-05-06T07:08:09Z". */
export function canonicalTime(text: string): string {
  const { seconds } = parseTime(text);
  return formatSeconds(seconds);
}

/** A time with exactly six decimals -> the same in UTC. */
export function canonicalMicroTime(text: string): string {
  const { seconds, micros } = parseMicroTime(text);
  return formatMicros(seconds, micros);
}

/** Unix seconds and the microseconds beyond them. */
export interface Moment {
  readonly seconds: number;
  readonly micros: number;
}

/** Objects that are written at one time have the same one several times. */
let lastRead: { readonly text: string; readonly moment: Moment } = { text: "1970-01-01T00:00:00Z", moment: { seconds: 0, micros: 0 } };

export function parseTime(text: string): Moment {
  if (text !== lastRead.text) lastRead = { text, moment: parseLayout(text, secondsLayout) };
  return lastRead.moment;
}

/** Whether it is RFC 3339. What else Date.parse accepts depends on the engine. */
export function isTime(text: string): boolean {
  return succeeds(() => parseTime(text));
}

export function parseMicroTime(text: string): Moment {
  const fraction = rfc3339.exec(text)?.[7];
  if (fraction?.length !== 7) {
    const rest = text.replace(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d/, "");
    throw timeError(text, microLayout, rest === text ? "2006" : ".000000", rest);
  }
  return parseLayout(text, microLayout);
}

function parseLayout(text: string, layout: string): Moment {
  const match = rfc3339.exec(text);
  if (match === null) throw timeError(text, layout, ...firstMismatch(text));
  const [, year, month, day, hour, minute, second, fraction = "", zone = "Z"] = match as unknown as string[];
  const date = new Date(0);
  date.setUTCFullYear(Number(year), Number(month) - 1, Number(day));
  date.setUTCHours(Number(hour), Number(minute), Number(second));
  if (Number(month) < 1 || Number(month) > 12) throw rangeError(text, "month");
  if (Number(hour) > 23) throw rangeError(text, "hour");
  if (Number(minute) > 59) throw rangeError(text, "minute");
  if (Number(second) > 59) throw rangeError(text, "second");
  if (date.getUTCDate() !== Number(day)) throw rangeError(text, "day");
  const seconds = date.getTime() / 1000 - zoneOffsetSeconds(zone);
  return { seconds, micros: fraction === "" ? 0 : Number(fraction.slice(1, 7).padEnd(6, "0")) };
}

/** Which piece of the layout fails first, and the text found there. */
function firstMismatch(text: string): [expected: string, found: string] {
  const pieces: [RegExp, string][] = [
    [/^\d{4}/, "2006"],
    [/^-/, "-"],
    [/^\d\d/, "01"],
    [/^-/, "-"],
    [/^\d\d/, "02"],
    [/^T/, "T"],
    [/^\d\d/, "15"],
    [/^:/, ":"],
    [/^\d\d/, "04"],
    [/^:/, ":"],
    [/^\d\d(\.\d+)?/, "05"],
    [/^(Z|[+-]\d\d:\d\d)/, "Z07:00"],
  ];
  let rest = text;
  for (const [pattern, name] of pieces) {
    const match = pattern.exec(rest);
    if (match === null) return [name, rest];
    rest = rest.slice(match[0].length);
  }
  return ["", rest];
}

function timeError(text: string, layout: string, expected: string, found: string): SchemaError {
  const detail =
    expected === "" ? `extra text: ${JSON.stringify(found)}` : `cannot parse ${JSON.stringify(found)} as ${JSON.stringify(expected)}`;
  return new SchemaError("TYPE_MISMATCH", `parsing time ${JSON.stringify(text)} as ${JSON.stringify(layout)}: ${detail}`);
}

function rangeError(text: string, what: string): SchemaError {
  return new SchemaError("TYPE_MISMATCH", `parsing time ${JSON.stringify(text)}: ${what} out of range`);
}

function zoneOffsetSeconds(zone: string): number {
  if (zone === "Z") return 0;
  const sign = zone.startsWith("-") ? -1 : 1;
  return sign * (Number(zone.slice(1, 3)) * 3600 + Number(zone.slice(4, 6)) * 60);
}

let lastWritten = { seconds: 0, text: "1970-01-01T00:00:00Z" };

export function formatSeconds(unixSeconds: number): string {
  if (unixSeconds !== lastWritten.seconds)
    lastWritten = { seconds: unixSeconds, text: `${new Date(unixSeconds * 1000).toISOString().slice(0, -5)}Z` };
  return lastWritten.text;
}

export function formatMicros(unixSeconds: number, micros: number): string {
  return `${new Date(unixSeconds * 1000).toISOString().slice(0, -5)}.${String(micros).padStart(6, "0")}Z`;
}

/** Go duration text ("1m30s", "1.5h") -> nanoseconds. Throws SchemaError TYPE_MISMATCH. */
export function parseDurationNs(text: string): bigint {
  try {
    return parseGoDurationNs(text);
  } catch (error) {
    throw new SchemaError("TYPE_MISMATCH", (error as Error).message);
  }
}

const base64Clean = /^[A-Za-z0-9+/]*={0,2}$/;

/** Standard base64 with padding; line breaks are dropped. Anything else names the offending byte. */
export function canonicalBase64(text: string): string {
  const clean = /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, "") : text;
  if (clean.length % 4 === 0 && base64Clean.test(clean)) return clean;
  throw new SchemaError("TYPE_MISMATCH", `illegal base64 data at input byte ${illegalBase64At(clean)}`);
}

function illegalBase64At(text: string): number {
  for (let i = 0; i < text.length; i++) {
    const isPadding = text[i] === "=";
    if (isPadding) {
      const position = i % 4;
      if (position < 2) return i;
      const expected = position === 2 ? 2 : 1;
      if (text.length - i < expected) return text.length;
      if (position === 2 && text[i + 1] !== "=") return i + 1;
      return i + expected;
    }
    if (!/[A-Za-z0-9+/]/.test(text[i] as string)) return i;
  }
  // Cut short: the quantum that was begun is the one that fails.
  return text.length - (text.length % 4);
}
