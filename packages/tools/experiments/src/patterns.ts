// The regular expressions of checks. Pure.
import { parseRegExp } from "@lenj/base";

/** Throws for an invalid pattern, and for the syntax of other dialects. */
export const compilePattern = (pattern: string): RegExp => parseRegExp(pattern, "gm");

/** "weak": a pattern that excludes something, such as `^$` or `^(?!.*ERROR)`, holds for one line and not for another. */
export function matchText(pattern: string, text: string): "yes" | "weak" | "no" {
  const expression = compilePattern(pattern);
  for (const { 0: match, index } of text.matchAll(expression)) {
    // As in grep, there is no empty line after the last line break, or within CRLF.
    const isPhantom = index === text.length ? text.endsWith("\n") : index > 0 && text.startsWith("\r\n", index - 1);
    const isBlank = match.trim() === "";
    if (isPhantom && isBlank) continue;
    const excludes = isBlank || pattern.includes("^(?!");
    return excludes && text.split(/\r?\n/).some((line) => line !== "" && line.search(expression) < 0) ? "weak" : "yes";
  }
  return "no";
}
