// Regular expressions that users write into schemas and rules: Go's syntax, and time linear in the text whatever the expression is.

import { attempt, getOrInsert } from "@lenj/base";
import type { RE2JS } from "re2js";
import loadRE2Library from "./re2-library.cjs";

/** Compiled expressions are kept: definitions and rules name few, and objects are held against them again and again. */
const compiled = new Map<string, RE2JS>();
const compiledMax = 1_024;

/** Throws Error with Go's words: "error parsing regexp: missing closing ): `(a`". */
export function compilePattern(source: string): RE2JS {
  return getOrInsert(compiled, source, () => {
    if (compiled.size >= compiledMax) compiled.clear();
    const { RE2JS } = loadRE2Library();
    return attempt(() => RE2JS.compile(source)) ?? attempt(() => RE2JS.compile(respelled(source))) ?? RE2JS.compile(source);
  });
}

const categories: Readonly<Record<string, string>> = {
  Letter: "L",
  Lowercaseletter: "Ll",
  Uppercaseletter: "Lu",
  Mark: "M",
  Number: "N",
  Decimalnumber: "Nd",
  Punctuation: "P",
  Symbol: "S",
  Separator: "Z",
};

/** Go accepts more than the library: a group name twice, and Unicode classes in any case or by their long names. */
function respelled(source: string): string {
  let isInClass = false;
  return source.replace(
    /\\([pP])\{(\w[\w -]*)\}|\\.|\[:\^?\w+:\]|\[\^?\]?|\]|\(\?P?<\w+>/gs,
    (text: string, letter?: string, name?: string) => {
      if (/^\[(?!:)|^\]/.test(text)) isInClass = text !== "]";
      if (name === undefined) return text.startsWith("(") && !isInClass ? "(" : text;
      const plain = name.charAt(0).toUpperCase() + name.slice(1).toLowerCase();
      if (plain !== "Ascii") return `\\${letter}{${categories[plain.replace(/[_ -]/g, "")] ?? (name.includes("_") ? name : plain)}}`;
      const ascii = `[:${letter === "P" ? "^" : ""}ascii:]`;
      return isInClass ? ascii : `[${ascii}]`;
    },
  );
}

/** What is wrong with an expression; undefined when nothing is. */
export function patternError(source: string): string | undefined {
  try {
    compilePattern(source);
    return undefined;
  } catch (error) {
    return (error as Error).message;
  }
}
