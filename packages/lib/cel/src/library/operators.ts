// Arithmetic, comparison and membership.
import { CelError, noSuchOverload } from "../errors.js";
import { checkedInt, checkedUInt, UInt } from "../numbers.js";
import { global, type Overload } from "../overload.js";
import {
  CelObject,
  compareValues,
  DurationValue,
  isComparable,
  isEqual,
  ListValue,
  MapValue,
  OptionalValue,
  TimestampValue,
  typeOf,
  type Value,
} from "../values.js";
import { checkedTime } from "./time.js";

const numbers = ["int", "uint", "double"] as const;
const idNames: Readonly<Record<string, string>> = { int: "int64", uint: "uint64" };
const idOf = (type: string): string => idNames[type] ?? type;

/** By what arithmetic does: its name in ids and the types that both sides may have. */
const arithmetic = (name: string, verb: string, types: readonly string[], apply: (a: Value, b: Value) => Value): Overload[] =>
  types.map((type) => global(name, `${verb}_${idOf(type)}`, `${type}, ${type} -> ${type}`, apply));

const orderings: readonly (readonly [string, string, (order: number) => boolean])[] = [
  ["_<_", "less", (order) => order < 0],
  ["_<=_", "less_equals", (order) => order <= 0],
  ["_>_", "greater", (order) => order > 0],
  ["_>=_", "greater_equals", (order) => order >= 0],
];

function comparisons(): Overload[] {
  return orderings.flatMap(([name, verb, holds]) => {
    const apply = (a: Value, b: Value): boolean => {
      if (!isComparable(a)) throw noSuchOverload(name);
      return holds(compareValues(a, b));
    };
    const same = ["bool", "int", "uint", "double", "string", "bytes", "timestamp", "duration"];
    const mixed = numbers.flatMap((a) => numbers.filter((b) => a !== b).map((b) => [a, b] as const));
    return [
      ...same.map((type) => global(name, `${verb}_${idOf(type)}`, `${type}, ${type} -> bool`, apply)),
      ...mixed.map(([a, b]) => global(name, `${verb}_${idOf(a)}_${idOf(b)}`, `${a}, ${b} -> bool`, apply)),
    ];
  });
}

export const operators: readonly Overload[] = [
  global("_?_:_", "conditional", "bool, A, A -> A"),
  global("_&&_", "logical_and", "bool, bool -> bool"),
  global("_||_", "logical_or", "bool, bool -> bool"),
  global("!_", "logical_not", "bool -> bool", (value: boolean) => !value),
  global("@not_strictly_false", "not_strictly_false", "bool -> bool"),
  global("_==_", "equals", "A, A -> bool", isEqual),
  global("_!=_", "not_equals", "A, A -> bool", (a: Value, b: Value) => !isEqual(a, b)),
  ...arithmetic("_+_", "add", ["bytes", "double"], add),
  global("_+_", "add_duration_duration", "duration, duration -> duration", add),
  global("_+_", "add_duration_timestamp", "duration, timestamp -> timestamp", add),
  global("_+_", "add_timestamp_duration", "timestamp, duration -> timestamp", add),
  ...arithmetic("_+_", "add", ["int"], add),
  global("_+_", "add_list", "list(A), list(A) -> list(A)", add),
  ...arithmetic("_+_", "add", ["string", "uint"], add),
  ...arithmetic("_-_", "subtract", ["double"], subtract),
  global("_-_", "subtract_duration_duration", "duration, duration -> duration", subtract),
  ...arithmetic("_-_", "subtract", ["int"], subtract),
  global("_-_", "subtract_timestamp_duration", "timestamp, duration -> timestamp", subtract),
  global("_-_", "subtract_timestamp_timestamp", "timestamp, timestamp -> duration", subtract),
  ...arithmetic("_-_", "subtract", ["uint"], subtract),
  ...arithmetic("_*_", "multiply", ["double", "int", "uint"], multiply),
  ...arithmetic("_/_", "divide", ["double", "int", "uint"], divide),
  ...arithmetic("_%_", "modulo", ["int", "uint"], modulo),
  global("-_", "negate_double", "double -> double", (value: number) => -value),
  global("-_", "negate_int64", "int -> int", (value: bigint) => checkedInt(-value)),
  ...comparisons(),
  global("_[_]", "index_list", "list(A), int -> A"),
  global("_[_]", "index_map", "map(A, B), A -> B"),
  global("_[_]", "optional_list_index_int", "optional(list(V)), int -> optional(V)"),
  global("_[_]", "optional_map_index_value", "optional(map(K, V)), K -> optional(V)"),
  global("_[?_]", "list_optindex_optional_int", "list(V), int -> optional(V)"),
  global("_[?_]", "optional_list_optindex_optional_int", "optional(list(V)), int -> optional(V)"),
  global("_[?_]", "map_optindex_optional_value", "map(K, V), K -> optional(V)"),
  global("_[?_]", "optional_map_optindex_optional_value", "optional(map(K, V)), K -> optional(V)"),
  global("@in", "in_list", "A, list(A) -> bool", contains),
  global("@in", "in_map", "A, map(A, B) -> bool", contains),
];

/** The operators that work on any pair of values that has them, so that mixed overloads need no search. */
export const binaryOperators: Readonly<Record<string, (a: Value, b: Value) => Value>> = {
  "_==_": equals,
  "_!=_": (a, b) => !isEqual(a, b),
  "_+_": add,
  "_-_": subtract,
  "_*_": multiply,
  "_/_": divide,
  "_%_": modulo,
  "@in": contains,
  ...Object.fromEntries(comparisons().map(({ name, apply }) => [name, apply as (a: Value, b: Value) => Value])),
};

/** Addresses, quantities and their like refuse to be compared with anything else but null when they stand first. */
function equals(a: Value, b: Value): boolean {
  const isStrict = a instanceof CelObject && (a.type.kind === "opaque" || a.type.kind === "struct");
  if (isStrict && b !== null && !(a instanceof MapValue || a instanceof OptionalValue) && typeOf(b).name !== a.type.name)
    throw noSuchOverload();
  return isEqual(a, b);
}

function lacks(name: string, value: Value, ...types: string[]): CelError {
  const hasOperators = ["string", "time", ...types].includes(kindOf(value));
  return hasOperators ? noSuchOverload() : noSuchOverload(name);
}

function kindOf(value: Value): string {
  if (value instanceof UInt) return "uint";
  if (value instanceof Uint8Array) return "bytes";
  if (value instanceof DurationValue || value instanceof TimestampValue) return "time";
  return value instanceof ListValue ? "list" : typeof value;
}

export function add(a: Value, b: Value): Value {
  if (typeof a === "bigint" && typeof b === "bigint") return checkedInt(a + b);
  if (typeof a === "string" && typeof b === "string") return a + b;
  if (a instanceof ListValue) return a.concat(b);
  if (typeof a === "number" && typeof b === "number") return a + b;
  if (a instanceof UInt && b instanceof UInt) return checkedUInt(a.value + b.value);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Uint8Array.from([...a, ...b]);
  if (a instanceof DurationValue && b instanceof DurationValue) return new DurationValue(checkedInt(a.nanoseconds + b.nanoseconds));
  if (a instanceof TimestampValue && b instanceof DurationValue) return checkedTime(a.nanoseconds + b.nanoseconds, a.zoneMinutes);
  if (a instanceof DurationValue && b instanceof TimestampValue) return checkedTime(a.nanoseconds + b.nanoseconds, b.zoneMinutes);
  throw lacks("_+_", a, "bigint", "number", "uint", "bytes", "list");
}

function subtract(a: Value, b: Value): Value {
  if (typeof a === "bigint" && typeof b === "bigint") return checkedInt(a - b);
  if (typeof a === "number" && typeof b === "number") return a - b;
  if (a instanceof UInt && b instanceof UInt) return checkedUInt(a.value - b.value);
  if (a instanceof DurationValue && b instanceof DurationValue) return new DurationValue(checkedInt(a.nanoseconds - b.nanoseconds));
  if (a instanceof TimestampValue && b instanceof DurationValue) return checkedTime(a.nanoseconds - b.nanoseconds, a.zoneMinutes);
  if (a instanceof TimestampValue && b instanceof TimestampValue) return new DurationValue(checkedInt(a.nanoseconds - b.nanoseconds));
  throw lacks("_-_", a, "bigint", "number", "uint");
}

function multiply(a: Value, b: Value): Value {
  if (typeof a === "bigint" && typeof b === "bigint") return checkedInt(a * b);
  if (typeof a === "number" && typeof b === "number") return a * b;
  if (a instanceof UInt && b instanceof UInt) return checkedUInt(a.value * b.value);
  throw lacks("_*_", a, "bigint", "number", "uint");
}

function divide(a: Value, b: Value): Value {
  if (typeof a === "number" && typeof b === "number") return a / b;
  const isUnsigned = a instanceof UInt && b instanceof UInt;
  if (!isUnsigned && !(typeof a === "bigint" && typeof b === "bigint")) throw lacks("_/_", a, "bigint", "number", "uint");
  const [over, under] = isUnsigned ? [a.value, b.value] : [a as bigint, b as bigint];
  if (under === 0n) throw new CelError("division by zero");
  return isUnsigned ? checkedUInt(over / under) : checkedInt(over / under);
}

function modulo(a: Value, b: Value): Value {
  const isUnsigned = a instanceof UInt && b instanceof UInt;
  if (!isUnsigned && !(typeof a === "bigint" && typeof b === "bigint")) throw lacks("_%_", a, "bigint", "uint");
  const [over, under] = isUnsigned ? [a.value, b.value] : [a as bigint, b as bigint];
  if (under === 0n) throw new CelError("modulus by zero");
  // The remainder overflows where the quotient does.
  if (under === -1n) checkedInt(-over);
  return isUnsigned ? checkedUInt(over % under) : checkedInt(over % under);
}

function contains(value: Value, container: Value): boolean {
  if (container instanceof ListValue) return container.contains(value);
  if (container instanceof MapValue) return container.has(value);
  throw noSuchOverload();
}
