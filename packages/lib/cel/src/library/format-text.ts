// "%s is %.2f".format([…])
import { formatFixed, formatGoFloat, quote } from "@lenj/base";
import { CelError, succeeds } from "../errors.js";
import { isInt64, UInt } from "../numbers.js";
import type { CelType } from "../types.js";
import { compareTexts, DurationValue, ListValue, MapValue, TimestampValue, TypeValue, typeOf, type Value } from "../values.js";
import { decodeUTF8 } from "./conversions.js";
import { formatDuration, formatTimestamp } from "./time.js";

const precisionDefault = 6;
/** No double has more digits. The cost of a call does not count them. */
const precisionMax = 1_074;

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
    const digits = precision?.slice(1) ?? String(precisionDefault);
    const problem = digits === "" ? "invalid syntax" : !isInt64(BigInt(digits)) && "value out of range";
    if (problem)
      throw new CelError(
        `${unread}error while parsing precision: error while converting precision to integer: strconv.Atoi: parsing "${digits}": ${problem}`,
      );
    const clause = clauses[letter];
    if (clause === undefined) throw new CelError(`${unread}unrecognized formatting clause "${letter}"`);
    return fill(clause, index, Math.min(Number(digits), precisionMax));
  });
}

export interface Clause {
  readonly kinds: readonly CelType["kind"][];
  /** What is said of values of other kinds. */
  readonly rule: string;
  readonly apply: (value: Value, precision: number) => string;
}

const failure = (why: string): CelError => new CelError(`error during formatting: ${why}`);
export const refuse = ({ rule }: Clause, type: CelType): CelError => failure(`${rule}, was given ${type.name}`);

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
      return formatFixed(number || 0, precision).replace(/\d+/, (whole) => whole.replace(/\B(?=(\d{3})+$)/g, ","));
    },
  },
  e: {
    kinds: ["double", "string"],
    rule: "scientific clause can only be used on doubles",
    // Kubernetes takes the precision for a width.
    apply(value, width) {
      const number = doubleOf(value, this);
      if (!Number.isFinite(number)) return special(number).padStart(width);
      const [digits = "", exponent = "0"] = number.toExponential(precisionDefault).split("e");
      const superscript = [...exponent.replace(/^([+-])(\d)$/, "$10$2").replace("+", "")].map((char) => superscripts[char]).join("");
      return `${digits}×10${superscript}`.padStart(width);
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
  if (typeof value === "number") return formatGoFloat(value);
  if (typeof value !== "object") return String(value);
  if (value instanceof UInt) return String(value.value);
  if (value instanceof Uint8Array) {
    if (succeeds(() => decodeUTF8(value))) return decodeUTF8(value);
    throw failure('could not convert argument "invalid UTF-8 in bytes, cannot convert to string" to string');
  }
  if (value instanceof TimestampValue) return formatTimestamp(value);
  if (value instanceof DurationValue) return formatDuration(value);
  if (value instanceof TypeValue) return value.of.name;
  if (value instanceof ListValue) return `[${[...value].map(literalOf).join(", ")}]`;
  if (!(value instanceof MapValue)) throw failure(`no formatting function for ${typeOf(value).name}`);
  const entries = [...value.keys()].map((key) => {
    if (typeof key === "number") throw failure("no formatting function for map key of type double");
    return [literalOf(key), literalOf(value.get(key) as Value)] as const;
  });
  entries.sort(([a], [b]) => compareTexts(a, b));
  return `{${entries.map((entry) => entry.join(":")).join(", ")}}`;
}

/** Kubernetes has version 2 of the strings extension, which shows the members of lists and maps as CEL literals. */
function literalOf(value: Value): string {
  if (typeof value === "number") return Number.isFinite(value) ? formatFixed(value, precisionDefault) : `"${formatGoFloat(value)}"`;
  const text = textOf(value);
  if (typeof value === "string" || value instanceof Uint8Array) return `${typeof value === "string" ? "" : "b"}${quote(text)}`;
  if (value instanceof TimestampValue) return `timestamp("${text}")`;
  return value instanceof DurationValue ? `duration("${text}")` : text;
}
