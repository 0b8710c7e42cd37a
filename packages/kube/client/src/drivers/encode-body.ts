// JSON request bodies.
import { parseExactJSON, stringifyExactJSON } from "@lenj/apimachinery/exact-json";
import { isApiError } from "../errors.js";

/** The largest int64 as JSON.stringify prints it after JSON.parse has rounded it to a double. It is out of range. */
const roundedInt64Max = /("(?:[^"\\]|\\.)*")|(?<![\d.])(-?)9223372036854776000(?![\d.e])/g;

/** As JSON.stringify, except that a bigint is written exactly, and an int64 at the end of its range stays in range. */
export function encodeBody(body: unknown): string {
  const text = stringifyExactJSON(body);
  if (!text.includes("9223372036854776000")) return text;
  return text.replace(roundedInt64Max, (_match, quoted: string | undefined, sign: string) => quoted ?? `${sign}9223372036854775807`);
}

/** A read rounds the integers beyond 2^53. */
export const mayBeRounded = (json: string): boolean => /[:,[]-?\d{16,19}[,}\]]/.test(json);

/** Encodes an update in which the rounded integers that were left alone have their stored digits again. */
export function encodeUnrounded(object: unknown, stored: Promise<string>): Promise<string> {
  // An update may create the object, or be allowed where a get is not.
  const asItIs = (error: unknown): string | Promise<never> =>
    isApiError(error) && [403, 404, 405].includes(error.code) ? encodeBody(object) : Promise.reject(error);
  return stored.then((json) => encodeBody(withDigitsOf(parseExactJSON(json), object)), asItIs);
}

function withDigitsOf(stored: unknown, value: unknown): unknown {
  if (typeof stored === "bigint") return value === Number(stored) ? stored : value;
  if (typeof stored !== "object" || stored === null || typeof value !== "object" || value === null) return value;
  const entries = Object.entries(value).map(([key, item]) => [key, withDigitsOf(Reflect.get(stored, key), item)]);
  return Array.isArray(value) ? entries.map(([, item]) => item) : Object.fromEntries(entries);
}
