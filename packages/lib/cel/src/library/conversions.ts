// size(), type() and the functions that are named like types.
import { formatGoFloat } from "@lenj/base";
import { CelError } from "../errors.js";
import { checkedInt, checkedUInt, doubleToInt, doubleToUInt, isInt64, UInt } from "../numbers.js";
import { global, member, type Overload } from "../overload.js";
import { type DurationValue, sizeOf, type TimestampValue, TypeValue, typeOf, type Value } from "../values.js";
import { checkedTime, formatDuration, formatTimestamp, parseDuration, parseTimestamp } from "./time.js";

const size = (value: Value): bigint => BigInt(sizeOf(value));
const same = (value: Value): Value => value;

/** The value that a text stands for, or the error that it stands for none. */
function fromText<T extends Value>(type: string, parse: (text: string) => T | undefined): (text: string) => T {
  return (text) => {
    const value = parse(text);
    if (value === undefined) throw new CelError(`type conversion error from 'string' to '${type}'`);
    return value;
  };
}

const decimal = /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i;

/** "0x1.8p1" is 3. */
function parseHexDouble(text: string): number | undefined {
  const [, sign, whole, fraction = "", power] = /^([+-]?)0x(?=\.?[\da-f])([\da-f]*)(?:\.([\da-f]*))?p([+-]?\d+)$/i.exec(text) ?? [];
  if (power === undefined) return undefined;
  const digits = Number(`0x${whole}${fraction}`) * (sign === "-" ? -1 : 1);
  const exponent = Number(power) - 4 * fraction.length;
  // In two steps, because the power of two alone may be out of range.
  return digits === 0 ? digits : digits * 2 ** Math.floor(exponent / 2) * 2 ** Math.ceil(exponent / 2);
}

function parseDouble(text: string): number | undefined {
  const special = /^([+-]?)(inf|infinity|nan)$/i.exec(text);
  if (special !== null)
    return special[2]?.toLowerCase() === "nan" ? (special[1] === "" ? Number.NaN : undefined) : special[1] === "-" ? -Infinity : Infinity;
  const plain = text.replace(/^[+-]?0x/i.test(text) ? /(?<=[\da-fx])_(?=[\da-f])/gi : /(?<=\d)_(?=\d)/g, "");
  const value = decimal.test(plain) ? Number(plain) : parseHexDouble(plain);
  return value !== undefined && Number.isFinite(value) ? value : undefined;
}

function parseInteger(text: string): bigint | undefined {
  const value = /^[+-]?\d+$/.test(text) ? BigInt(text.replace(/^\+/, "")) : undefined;
  return value !== undefined && isInt64(value) ? value : undefined;
}

function parseUnsigned(text: string): UInt | undefined {
  const value = /^\d+$/.test(text) ? BigInt(text) : undefined;
  return value !== undefined && value < 2n ** 64n ? new UInt(value) : undefined;
}

function parseBool(text: string): boolean | undefined {
  if (["1", "t", "T", "true", "TRUE", "True"].includes(text)) return true;
  return ["0", "f", "F", "false", "FALSE", "False"].includes(text) ? false : undefined;
}

export function decodeUTF8(bytes: Uint8Array): string {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw new CelError("invalid UTF-8 in bytes, cannot convert to string");
  }
}

export const conversions: readonly Overload[] = [
  ...["bytes", "list(A)", "map(A, B)", "string"].flatMap((type) => {
    const name = type.replace(/\(.*/, "");
    return [global("size", `size_${name}`, `${type} -> int`, size), member("size", `${name}_size`, `${type} -> int`, size)];
  }),
  global("type", "type", "A -> type(A)", (value: Value) => new TypeValue(typeOf(value))),
  global("dyn", "to_dyn", "A -> dyn", same),
  global("bool", "bool_to_bool", "bool -> bool", same),
  global("bool", "string_to_bool", "string -> bool", fromText("bool", parseBool)),
  global("bytes", "bytes_to_bytes", "bytes -> bytes", same),
  global("bytes", "string_to_bytes", "string -> bytes", (text: string) => new TextEncoder().encode(text)),
  global("double", "double_to_double", "double -> double", same),
  global("double", "int64_to_double", "int -> double", (value: bigint) => Number(value)),
  global("double", "string_to_double", "string -> double", fromText("double", parseDouble)),
  global("double", "uint64_to_double", "uint -> double", ({ value }: UInt) => Number(value)),
  global("duration", "duration_to_duration", "duration -> duration", same),
  global("duration", "int64_to_duration", "int -> duration", () => {
    throw new CelError("type conversion error from 'int' to 'google.protobuf.Duration'");
  }),
  global("duration", "string_to_duration", "string -> duration", fromText("google.protobuf.Duration", parseDuration)),
  global("int", "int64_to_int64", "int -> int", same),
  global("int", "double_to_int64", "double -> int", doubleToInt),
  global("int", "duration_to_int64", "duration -> int", ({ nanoseconds }: DurationValue) => nanoseconds),
  global("int", "string_to_int64", "string -> int", fromText("int", parseInteger)),
  global("int", "timestamp_to_int64", "timestamp -> int", ({ nanoseconds }: TimestampValue) => floorSeconds(nanoseconds)),
  global("int", "uint64_to_int64", "uint -> int", ({ value }: UInt) => checkedInt(value)),
  global("string", "string_to_string", "string -> string", same),
  global("string", "bool_to_string", "bool -> string", String),
  global("string", "bytes_to_string", "bytes -> string", decodeUTF8),
  global("string", "double_to_string", "double -> string", formatGoFloat),
  global("string", "duration_to_string", "duration -> string", formatDuration),
  global("string", "int64_to_string", "int -> string", String),
  global("string", "timestamp_to_string", "timestamp -> string", formatTimestamp),
  global("string", "uint64_to_string", "uint -> string", ({ value }: UInt) => String(value)),
  global("timestamp", "timestamp_to_timestamp", "timestamp -> timestamp", same),
  global("timestamp", "int64_to_timestamp", "int -> timestamp", (seconds: bigint) => checkedTime(seconds * 1_000_000_000n)),
  global("timestamp", "string_to_timestamp", "string -> timestamp", fromText("google.protobuf.Timestamp", parseTimestamp)),
  global("uint", "uint64_to_uint64", "uint -> uint", same),
  global("uint", "double_to_uint64", "double -> uint", doubleToUInt),
  global("uint", "int64_to_uint64", "int -> uint", checkedUInt),
  global("uint", "string_to_uint64", "string -> uint", fromText("uint", parseUnsigned)),
];

function floorSeconds(nanoseconds: bigint): bigint {
  const seconds = nanoseconds / 1_000_000_000n;
  return nanoseconds < 0n && nanoseconds % 1_000_000_000n !== 0n ? seconds - 1n : seconds;
}
