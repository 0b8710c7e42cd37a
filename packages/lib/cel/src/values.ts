// What expressions work on. Plain values are plain JavaScript: null, booleans, texts, bigint for int, number for double.
//
// Lists, maps and objects are interfaces, because most of them are JSON data that is converted only where an expression looks.

import { formatGoFloat } from "@lenj/base";
import { compareBytes } from "@lenj/base/bytes";
import { CelError, noSuchOverload } from "./errors.js";
import { UInt } from "./numbers.js";
import {
  boolType,
  bytesType,
  type CelType,
  doubleType,
  durationType,
  dynType,
  intType,
  listType,
  mapType,
  nullType,
  optionalType,
  stringType,
  timestampType,
  typeType,
  uintType,
} from "./types.js";

export type Value = null | boolean | bigint | number | string | Uint8Array | UInt | CelObject;

/** Everything that is not a plain value. */
export abstract class CelObject {
  abstract readonly type: CelType;
  abstract equals(other: Value): boolean;
  /** What size() and costs count. */
  get size(): number {
    return 1;
  }
}

const dynList = listType(dynType);
const dynMap = mapType(dynType, dynType);

export abstract class ListValue extends CelObject {
  readonly type: CelType = dynList;
  abstract at(index: number): Value;

  *[Symbol.iterator](): Iterator<Value> {
    for (let i = 0; i < this.size; i++) yield this.at(i);
  }

  equals(other: Value): boolean {
    if (!(other instanceof ListValue) || other.size !== this.size) return false;
    for (let i = 0; i < this.size; i++) if (!isEqual(this.at(i), other.at(i))) return false;
    return true;
  }

  contains(value: Value): boolean {
    for (const item of this) if (isEqual(item, value)) return true;
    return false;
  }

  concat(other: Value): ListValue {
    if (!(other instanceof ListValue)) throw noSuchOverload();
    if (this.size === 0) return other;
    return other.size === 0 ? this : new ArrayList([...this, ...other]);
  }
}

export class ArrayList extends ListValue {
  constructor(readonly items: readonly Value[]) {
    super();
  }

  override get size(): number {
    return this.items.length;
  }

  at(index: number): Value {
    return this.items[index] as Value;
  }
}

/** What a loop collects: nobody else sees it before it is complete, so it grows in place. */
export class GrowingList extends ArrayList {
  constructor(private readonly growing: Value[] = []) {
    super(growing);
  }

  override concat(other: Value): ListValue {
    if (!(other instanceof ListValue)) throw noSuchOverload();
    for (const item of other) this.growing.push(item);
    return this;
  }
}

/** Maps and objects: fields are keys. */
export abstract class MapValue extends CelObject {
  readonly type: CelType = dynMap;
  /** Undefined when there is no such key. */
  abstract get(key: Value): Value | undefined;
  abstract keys(): Iterable<Value>;

  /** The result of `in`. */
  has(key: Value): boolean {
    return this.get(key) !== undefined;
  }

  equals(other: Value): boolean {
    if (!(other instanceof MapValue) || other.size !== this.size) return false;
    for (const key of this.keys()) {
      const theirs = other.get(key);
      if (theirs === undefined || !isEqual(this.get(key) as Value, theirs)) return false;
    }
    return true;
  }
}

/** An object that an expression made by the name of its type. */
export class StructValue extends MapValue {
  constructor(
    override readonly type: CelType,
    private readonly fields: ReadonlyMap<string, Value>,
  ) {
    super();
  }

  override get size(): number {
    return this.fields.size;
  }

  get(key: Value): Value | undefined {
    return typeof key === "string" ? this.fields.get(key) : undefined;
  }

  keys(): Iterable<Value> {
    return this.fields.keys();
  }
}

export class LiteralMap extends MapValue {
  readonly #entries = new Map<string, readonly [Value, Value]>();

  override get size(): number {
    return this.#entries.size;
  }

  /** False when the key was there before. */
  add(key: Value, value: Value): boolean {
    const id = keyOf(key);
    if (id === undefined) throw new CelError(`unsupported key type: ${typeOf(key).name}`);
    const isNew = !this.#entries.has(id);
    this.#entries.set(id, [key, value]);
    return isNew;
  }

  get(key: Value): Value | undefined {
    const id = keyOf(key);
    return id === undefined ? undefined : this.#entries.get(id)?.[1];
  }

  *keys(): Iterable<Value> {
    for (const [key] of this.#entries.values()) yield key;
  }
}

/** The same for keys that are equal, whatever type of number they are. */
function keyOf(key: Value): string | undefined {
  if (typeof key === "string") return `s${key}`;
  if (typeof key === "bigint") return `n${key}`;
  if (typeof key === "boolean") return `b${key}`;
  if (key instanceof UInt) return `n${key.value}`;
  if (typeof key === "number") return Number.isInteger(key) ? `n${BigInt(key)}` : `d${key}`;
  return undefined;
}

/** Both count nanoseconds; a timestamp from 1970 on, in UTC. */
export class DurationValue extends CelObject {
  readonly type = durationType;
  constructor(readonly nanoseconds: bigint) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof DurationValue && other.nanoseconds === this.nanoseconds;
  }
}

export class TimestampValue extends CelObject {
  readonly type = timestampType;
  constructor(
    readonly nanoseconds: bigint,
    /** The zone that it was written in, which its text keeps; nothing else looks at it. */
    readonly zoneMinutes = 0,
  ) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof TimestampValue && other.nanoseconds === this.nanoseconds;
  }
}

export class TypeValue extends CelObject {
  readonly type = typeType();
  constructor(readonly of: CelType) {
    super();
  }
  equals(other: Value): boolean {
    return other instanceof TypeValue && other.of.name === this.of.name;
  }
}

export class OptionalValue extends CelObject {
  static readonly none = new OptionalValue(undefined);
  readonly type = optionalType(dynType);
  constructor(readonly value: Value | undefined) {
    super();
  }
  override get size(): number {
    return this.value === undefined ? 1 : sizeOf(this.value);
  }
  equals(other: Value): boolean {
    if (!(other instanceof OptionalValue)) return false;
    if (this.value === undefined || other.value === undefined) return this.value === other.value;
    return isEqual(this.value, other.value);
  }
}

export function typeOf(value: Value): CelType {
  switch (typeof value) {
    case "string":
      return stringType;
    case "bigint":
      return intType;
    case "number":
      return doubleType;
    case "boolean":
      return boolType;
    default:
      if (value === null) return nullType;
      if (value instanceof UInt) return uintType;
      return value instanceof Uint8Array ? bytesType : (value as CelObject).type;
  }
}

export function isEqual(a: Value, b: Value): boolean {
  if (a === b) return true;
  if (a instanceof CelObject) return a.equals(b);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && a.length === b.length && a.every((byte, i) => byte === b[i]);
  const [left, right] = [numberBeside(a, b), numberBeside(b, a)];
  // Numbers of different types are equal when they mean the same.
  return isNumber(left) && isNumber(right) && left <= right && left >= right;
}

/** An integer that is compared with a double is rounded to a double first, as in cel-go. */
function numberBeside(value: Value, other: Value): Value {
  const plain = value instanceof UInt ? value.value : value;
  return typeof plain === "bigint" && typeof other === "number" ? Number(plain) : plain;
}

const isNumber = (value: unknown): value is bigint | number => typeof value === "bigint" || typeof value === "number";

/** Below zero, zero or above it. Throws CelError for values that have no order. */
export function compareValues(a: Value, b: Value): number {
  if (typeof a === "string" && typeof b === "string") return compareTexts(a, b);
  if (typeof a === "bigint" && typeof b === "bigint") return a < b ? -1 : a > b ? 1 : 0;
  const [left, right] = [numberBeside(a, b), numberBeside(b, a)];
  if (isNumber(left) && isNumber(right)) {
    if (Number.isNaN(left) || Number.isNaN(right)) throw new CelError("NaN values cannot be ordered");
    return left < right ? -1 : left > right ? 1 : 0;
  }
  if (typeof a === "boolean" && typeof b === "boolean") return Number(a) - Number(b);
  if (a instanceof Uint8Array && b instanceof Uint8Array) return compareBytes(a, b);
  const isTime = (a instanceof DurationValue && b instanceof DurationValue) || (a instanceof TimestampValue && b instanceof TimestampValue);
  if (!isTime) throw noSuchOverload();
  const first = (a as DurationValue).nanoseconds;
  const second = (b as DurationValue).nanoseconds;
  return first < second ? -1 : first > second ? 1 : 0;
}

export const isComparable = (value: Value): boolean =>
  (typeof value !== "object" && value !== null) ||
  value instanceof UInt ||
  value instanceof Uint8Array ||
  value instanceof DurationValue ||
  value instanceof TimestampValue;

/** By characters, as their bytes would compare. */
export function compareTexts(a: string, b: string): number {
  if (a === b) return 0;
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const difference = rank(a.charCodeAt(i)) - rank(b.charCodeAt(i));
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/** Halves of characters beyond 16 bits come after all others. */
const rank = (unit: number): number => (unit < 0xd800 ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800);

export function sizeOf(value: Value): number {
  if (typeof value === "string") return textLength(value);
  if (value instanceof Uint8Array) return value.length;
  return value instanceof CelObject ? value.size : 1;
}

/** In characters. */
export function textLength(text: string): number {
  let length = text.length;
  for (let i = 0; i < text.length - 1; i++) if ((text.charCodeAt(i) & 0xfc00) === 0xd800) length--;
  return length;
}

/** How messages show a value. */
export function describeValue(value: Value): string {
  if (value === null) return "null";
  if (value instanceof UInt) return String(value.value);
  if (typeof value === "number") return formatGoFloat(value);
  return typeof value === "object" ? typeOf(value).name : String(value);
}
