// The functions of Go templates.
import { decodeBase64, decodeUTF8 } from "@lenj/base/bytes";
import { quote } from "../cli/errors.js";
import { formatValue } from "./json.js";

type Value = string | number;

const lengthOf = (value: unknown): number => Object.keys(value as object).length;
export const isTrue = (value: unknown): boolean => Boolean(value) && (typeof value !== "object" || lengthOf(value) > 0);

const comparison =
  (holds: (a: Value, b: Value) => boolean) =>
  (a: unknown, ...others: unknown[]): boolean =>
    others.some((b) => {
      if (a !== undefined && b !== undefined && typeof a !== typeof b) throw new Error("incompatible types for comparison");
      return holds(a as Value, b as Value);
    });

function printf(format: unknown, ...values: unknown[]): string {
  return String(format).replace(/%(-?)(\d*)(?:\.(\d+))?(.)/g, (directive, left: string, width: string, digits = "6", verb = "") => {
    if (verb === "%") return verb;
    if (!"svdtqf".includes(verb)) throw new Error(`the built-in printf has %s, %v, %d, %t, %q and %f, but not ${directive}`);
    const value = values.shift();
    const plain = formatValue(value);
    const text = verb === "q" ? quote(plain) : verb === "f" ? Number(value).toFixed(Number(digits)) : plain;
    return left ? text.padEnd(Number(width)) : text.padStart(Number(width), width.startsWith("0") ? "0" : " ");
  });
}

export const functions: Readonly<Record<string, (...values: unknown[]) => unknown>> = {
  and: (...values) => values.reduce((a, b) => (isTrue(a) ? b : a)),
  or: (...values) => values.reduce((a, b) => (isTrue(a) ? a : b)),
  not: (value) => !isTrue(value),
  eq: comparison((a, b) => a === b),
  ne: comparison((a, b) => a !== b),
  lt: comparison((a, b) => a < b),
  le: comparison((a, b) => a <= b),
  gt: comparison((a, b) => a > b),
  ge: comparison((a, b) => a >= b),
  len(value) {
    if (value === undefined) throw new Error("error calling len: the value is missing");
    return lengthOf(value);
  },
  index: (...values) =>
    values.reduce((value, key) => {
      const found = (value as Record<string, unknown> | undefined)?.[String(key)];
      if (found === undefined && Array.isArray(value)) throw new Error(`error calling index: index out of range: ${key}`);
      return found;
    }),
  printf,
  println: (...values) => `${values.map(formatValue).join(" ")}\n`,
  base64decode: (text) => decodeUTF8(decodeBase64(String(text))),
};
