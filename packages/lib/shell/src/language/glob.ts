// Patterns with *, ? and [...]. A backslash makes the next character literal.
import { attempt } from "@lenj/base";
import { resolvePath } from "../files.js";
import type { FileSystem } from "../process.js";

export const escapePattern = (text: string): string => text.replace(/[*?[\\]/g, "\\$&");
export const escapeRegExp = (text: string): string => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&");
const unescapePattern = (pattern: string): string => pattern.replace(/\\(.)/gs, "$1");
const hasWildcard = (pattern: string): boolean => /[*?[]/.test(pattern.replace(/\\./gs, ""));

export function matchesPattern(pattern: string, text: string): boolean {
  const source = pattern.replace(/\\.|\[[^\]]+\]|./gs, (token) => {
    if (token === "*") return ".*";
    if (token === "?") return ".";
    return token.length > 2 ? token.replace(/^\[!/, "[^") : escapeRegExp(token.slice(-1));
  });
  // An invalid range, such as [z-a], matches nothing.
  return attempt(() => new RegExp(`^${source}$`, "s").test(text)) ?? false;
}

/** The matching paths, or the pattern's own text if there is none. */
export function expandPaths(pattern: string, files: FileSystem, cwd: string): string[] {
  if (!hasWildcard(pattern)) return [unescapePattern(pattern)];
  const namesIn = (directory: string, segment: string): string[] => {
    if (!hasWildcard(segment)) return [unescapePattern(segment)];
    const names = files.typeOf(directory) === "directory" ? files.list(directory) : [];
    return names.filter((name) => name.startsWith(".") === segment.startsWith(".") && matchesPattern(segment, name));
  };
  let prefixes = [""];
  for (const segment of pattern.split("/"))
    prefixes = prefixes.flatMap((prefix) => namesIn(resolvePath(cwd, prefix), segment).map((name) => `${prefix}${name}/`));
  const paths = prefixes.map((prefix) => prefix.slice(0, -1)).filter((path) => files.typeOf(resolvePath(cwd, path)) !== undefined);
  return paths.length > 0 ? paths : [unescapePattern(pattern)];
}
