// Regular expressions that users write into schemas and rules: Go's syntax, and time linear in the text whatever the expression is.

import { getOrInsert } from "@lenj/base";
import type { RE2JS } from "re2js";
import loadRE2Library from "./re2-library.cjs";

/** Compiled expressions are kept: definitions and rules name few, and objects are held against them again and again. */
const compiled = new Map<string, RE2JS>();
const compiledMax = 1_024;

/** Throws Error with Go's words: "error parsing regexp: missing closing ): `(a`". */
export function compilePattern(source: string): RE2JS {
  return getOrInsert(compiled, source, () => {
    if (compiled.size >= compiledMax) compiled.clear();
    return loadRE2Library().RE2JS.compile(source);
  });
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
