// The regular expressions of checks. Pure.
import { parseRegExp } from "@lenj/base";

/** Throws for an invalid pattern, and for the syntax of other dialects. */
export const compilePattern = (pattern: string): RegExp => parseRegExp(pattern, "gm");

/** As in grep, one line is enough, and there is no empty line after the last line break or within CRLF. */
export function matchText(pattern: string, text: string): boolean {
  return [...text.matchAll(compilePattern(pattern))].some(({ 0: match, index }) => {
    const isPhantom = index === text.length ? text.endsWith("\n") : index > 0 && text.startsWith("\r\n", index - 1);
    return !isPhantom || match.trim() !== "";
  });
}
