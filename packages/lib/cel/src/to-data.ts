// Values as JSON data, for those who go on with what an expression gave.
import { CelError } from "./errors.js";
import { formatDuration, formatTimestamp } from "./library/time.js";
import { UInt } from "./numbers.js";
import { DurationValue, ListValue, MapValue, OptionalValue, TimestampValue, typeOf, type Value } from "./values.js";

/** Whole numbers that a double cannot hold stay bigints. Throws CelError for values that have no JSON form. */
export function toData(value: Value): unknown {
  if (value === null || typeof value === "string" || typeof value === "boolean" || typeof value === "number") return value;
  if (typeof value === "bigint" || value instanceof UInt) {
    const whole = value instanceof UInt ? value.value : value;
    return Number.isSafeInteger(Number(whole)) ? Number(whole) : whole;
  }
  if (value instanceof Uint8Array) return btoa(String.fromCharCode(...value));
  if (value instanceof ListValue) return [...value].map(toData);
  if (value instanceof TimestampValue) return formatTimestamp(value);
  if (value instanceof DurationValue) return formatDuration(value);
  if (value instanceof OptionalValue) return value.value === undefined ? null : toData(value.value);
  if (!(value instanceof MapValue)) throw new CelError(`${typeOf(value).name} has no JSON form`);
  return Object.fromEntries([...value.keys()].map((key) => [String(toData(key)), toData(value.get(key) as Value)]));
}
