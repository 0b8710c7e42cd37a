// "%s is %.2f".format([…])
import { CelError } from "../errors.js";
import { formatDouble, UInt } from "../numbers.js";
import type { CelType } from "../types.js";
import { DurationValue, ListValue, MapValue, TimestampValue, TypeValue, typeOf, type Value } from "../values.js";
import { formatTimestamp } from "./time.js";

const precisionDefault = 6;

export function formatText(template: string, args: readonly Value[]): string {
  return fillTemplate(template, args.length, (clause, index, precision) => {
    const value = args[index] as Value;
    if (!clause.kinds.includes(typeOf(value).kind)) throw refuse(clause, typeOf(value));
    return clause.apply(value, precision);
  });
}

/** Puts what `fill` says in place of every clause. */
export function fillTemplate(
  template: string,
  argCount: number,
  fill: (clause: Clause, index: number, precision: number) => string,
): string {
  let next = 0;
  return template.replace(/%(?:%|(\.\d*)?(.|$))/gs, (text: string, precision: string | undefined, letter: string) => {
    if (text === "%%") return "%";
    const index = next++;
    if (index >= argCount) throw new CelError(`index ${index} out of range`);
    if (text === "%") throw new CelError("unexpected end of string");
    const unread = "could not parse formatting clause: ";
    if (letter === "") throw new CelError(`${unread}error while parsing precision: could not find end of precision specifier`);
    if (precision === ".")
      throw new CelError(
        `${unread}error while parsing precision: error while converting precision to integer: strconv.Atoi: parsing "": invalid syntax`,
      );
    const clause = clauses[letter];
    if (clause === undefined) throw new CelError(`${unread}unrecognized formatting clause "${letter}"`);
    return fill(clause, index, precision === undefined ? precisionDefault : Number(precision.slice(1)));
  });
}

export interface Clause {
  readonly kinds: readonly CelType["kind"][];
  /** What is said of values of other kinds. */
  readonly rule: string;
  readonly apply: (value: Value, precision: number) => string;
}

export const refuse = ({ rule }: Clause, type: CelType): CelError =>
  new CelError(`error during formatting: ${rule}, was given ${type.name}`);

const hexRule: Pick<Clause, "kinds" | "rule"> = {
  kinds: ["int", "uint", "string", "bytes"],
  rule: "only integers, byte buffers, and strings can be formatted as hex",
};

const clauses: Readonly<Record<string, Clause>> = {
  s: {
    kinds: ["list", "map", "int", "uint", "double", "bool", "string", "timestamp", "bytes", "duration", "type", "null"],
    rule: "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, and timestamps",
    apply: textOf,
  },
  d: { kinds: ["int", "uint"], rule: "decimal clause can only be used on integers", apply: (value) => integerIn(value, 10) },
  f: {
    kinds: ["double", "string"],
    rule: "fixed-point clause can only be used on doubles",
    apply(value, precision) {
      const number = doubleOf(value, this);
      if (!Number.isFinite(number)) return special(number);
      return number.toLocaleString("en-US", { minimumFractionDigits: precision, maximumFractionDigits: precision, useGrouping: true });
    },
  },
  e: {
    kinds: ["double", "string"],
    rule: "scientific clause can only be used on doubles",
    apply(value, precision) {
      const number = doubleOf(value, this);
      if (!Number.isFinite(number)) return special(number);
      const [digits = "", exponent = "0"] = number.toExponential(precision).split("e");
      const superscript = [...exponent.replace(/^([+-])(\d)$/, "$10$2").replace("+", "")].map((char) => superscripts[char]).join("");
      return `${digits}×10${superscript}`;
    },
  },
  b: {
    kinds: ["int", "uint", "bool"],
    rule: "only integers and bools can be formatted as binary",
    apply: (value) => (typeof value === "boolean" ? String(Number(value)) : integerIn(value, 2)),
  },
  o: { kinds: ["int", "uint"], rule: "octal clause can only be used on integers", apply: (value) => integerIn(value, 8) },
  x: { ...hexRule, apply: hexOf },
  X: { ...hexRule, apply: (value) => hexOf(value).toUpperCase() },
};

const superscripts: Readonly<Record<string, string>> = Object.fromEntries(
  [..."-0123456789"].map((char, i) => [char, [..."⁻⁰¹²³⁴⁵⁶⁷⁸⁹"][i] as string]),
);

const special = (value: number): string => (Number.isNaN(value) ? "NaN" : value > 0 ? "∞" : "-∞");

function doubleOf(value: Value, clause: Clause): number {
  if (typeof value === "number") return value;
  if (value === "NaN" || value === "Infinity" || value === "-Infinity") return Number(value);
  throw refuse(clause, typeOf(value));
}

const integerIn = (value: Value, base: number): string => (value instanceof UInt ? value.value : (value as bigint)).toString(base);

function hexOf(value: Value): string {
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  return bytes instanceof Uint8Array ? [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("") : integerIn(value, 16);
}

function textOf(value: Value): string {
  if (value === null) return "null";
  if (typeof value === "number") return formatDouble(value);
  if (typeof value !== "object") return String(value);
  if (value instanceof UInt) return String(value.value);
  if (value instanceof Uint8Array) return new TextDecoder().decode(value);
  if (value instanceof TimestampValue) return formatTimestamp(value);
  if (value instanceof DurationValue) return `${Number(value.nanoseconds) / 1e9}s`;
  if (value instanceof TypeValue) return value.of.name;
  if (value instanceof ListValue) return `[${[...value].map(literalOf).join(", ")}]`;
  if (value instanceof MapValue) {
    const entries = [...value.keys()].map((key) => `${literalOf(key)}:${literalOf(value.get(key) as Value)}`);
    return `{${entries.sort().join(", ")}}`;
  }
  throw refuse(clauses["s"] as Clause, typeOf(value));
}

/** Kubernetes has version 2 of the strings extension, which shows the members of lists and maps as CEL literals. */
function literalOf(value: Value): string {
  if (typeof value === "number") return Number.isFinite(value) ? value.toFixed(precisionDefault) : `"${formatDouble(value)}"`;
  const text = textOf(value);
  if (typeof value === "string" || value instanceof Uint8Array) return `${typeof value === "string" ? "" : "b"}${JSON.stringify(text)}`;
  if (value instanceof TimestampValue) return `timestamp("${text}")`;
  return value instanceof DurationValue ? `duration("${text}")` : text;
}
