// Reading and writing the scalar texts of the API: times, durations, base64. Results are the texts the Go implementation prints.

import { parseDurationNs as parseGoDurationNs, succeeds } from "@lenj/base";
import { SchemaError } from "./errors.js";

const secondsLayout = "2006-01-02T15:04:05Z07:00";
const microLayout = "2006-01-02T15:04:05.000000Z07:00";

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
  return /T\d\d:[^,]*$/.test(text) && succeeds(() => parseTime(text));
}

export function parseMicroTime(text: string): Moment {
  return parseLayout(text, microLayout);
}

/** How the layout spells it, what it matches, and for a number its name and bounds. */
type Piece = readonly [layout: string, pattern: RegExp, range?: readonly [name: string, min: number, max: number]];

const toSeconds: readonly Piece[] = [
  ["2006", /\d{4}/y],
  ["-", /-/y],
  ["01", /\d\d/y, ["month", 1, 12]],
  ["-", /-/y],
  ["02", /\d\d/y],
  ["T", /T/y],
  ["15", /\d\d?/y, ["hour", 0, 23]],
  [":", /:/y],
  ["04", /\d\d/y, ["minute", 0, 59]],
  [":", /:/y],
  ["05", /\d\d/y, ["second", 0, 59]],
];

/** Reads from the left, and names the first piece that is wrong. */
function parseLayout(text: string, layout: string): Moment {
  const wrong = (why: string): SchemaError => new SchemaError("TYPE_MISMATCH", `parsing time ${JSON.stringify(text)}${why}`);
  let at = 0;
  const take = ([spelling, pattern, range]: Piece): string => {
    pattern.lastIndex = at;
    const found = pattern.exec(text)?.[0];
    if (found === undefined) throw wrong(` as "${layout}": cannot parse ${JSON.stringify(text.slice(at))} as "${spelling}"`);
    if (range && (Number(found) < range[1] || Number(found) > range[2])) throw wrong(`: ${range[0]} out of range`);
    at += found.length;
    return found;
  };
  const [year = 0, , month = 0, , day = 0, , hour = 0, , minute = 0, , second = 0] = toSeconds.map(take).map(Number);
  const fraction = take([".000000", layout === microLayout ? /[.,]\d{6}/y : /(?:[.,]\d+)?/y]);
  const zone = take(["Z07:00", /Z|[+-]\d\d:\d\d/y]);
  const [zoneHours, zoneMinutes] = [Number(zone.slice(1, 3)), Number(zone.slice(4))];
  if (zoneHours > 24 || zoneMinutes > 60) throw wrong(`: time zone offset ${zoneMinutes > 60 ? "minute" : "hour"} out of range`);
  if (at < text.length) throw wrong(`: extra text: ${JSON.stringify(text.slice(at))}`);
  const date = new Date(0);
  date.setUTCFullYear(year, month - 1, day);
  if (date.getUTCDate() !== day) throw wrong(": day out of range");
  const offsetMinutes = (zone.startsWith("-") ? -1 : 1) * (zoneHours * 60 + zoneMinutes);
  return {
    seconds: date.getTime() / 1000 + hour * 3600 + (minute - offsetMinutes) * 60 + second,
    micros: Number(fraction.slice(1, 7).padEnd(6, "0")),
  };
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

/** Standard base64 with padding; line breaks and the bits beyond the last byte are dropped. Anything else names the offending byte. */
export function canonicalBase64(text: string): string {
  const clean = /[\r\n]/.test(text) ? text.replace(/[\r\n]/g, "") : text;
  if (clean.length % 4 !== 0 || !base64Clean.test(clean))
    throw new SchemaError("TYPE_MISMATCH", `illegal base64 data at input byte ${illegalBase64At(text)}`);
  if (!clean.endsWith("=")) return clean;
  const last = btoa(atob(clean.slice(-4)));
  return clean.endsWith(last) ? clean : clean.slice(0, -4) + last;
}

function illegalBase64At(text: string): number {
  const at = text.search(/[^A-Za-z0-9+/\r\n]|$/);
  const begun = text.slice(0, at).replace(/[\r\n]/g, "").length % 4;
  // Cut short: the quantum that was begun is the one that fails.
  if (at === text.length) return at - begun;
  if (text[at] !== "=" || begun < 2) return at;
  const [, first = "", second = ""] = /^(=[\r\n]*)(=[\r\n]*)?/.exec(text.slice(at)) ?? [];
  const end = at + first.length;
  if (begun === 3 || end === text.length) return end;
  return second === "" ? end - 1 : end + second.length;
}
