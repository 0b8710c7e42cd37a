// Ranges of addresses. Pure.
import { standardCIDR, standardIP } from "@lenj/api/addresses";
import { attempt, formatIP, type IPRange, parseIPRange } from "@lenj/base";
import type { IPFamily } from "./ip-family.js";

function tryRange(text: string): IPRange | undefined {
  return attempt(() => parseIPRange(text));
}

/** Releases before 1.36 accept texts such as 192.000.2.1, which nft reads otherwise or refuses with all other rules. */
export const inStandardForm = (text: string): string => standardIP(text) ?? standardCIDR(text) ?? text;

export const isRange = (text: string): boolean => tryRange(text) !== undefined;

/** The ranges of a family in a list; none when one of them is everything, since that allows all. */
export function parseRanges(texts: readonly string[], family: IPFamily = "IPv4"): string[] {
  const ranges = texts.map((text) => inStandardForm(text.trim())).filter((text) => tryRange(text)?.family === family);
  return ranges.some((range) => range.endsWith("/0")) ? [] : ranges;
}

/** The addresses of `range` that are in none of `holes`, as intervals "FIRST-LAST". */
export function rangesWithout(range: string, holes: readonly string[]): string[] {
  const { first, size, family } = parseIPRange(range);
  const sorted = holes.map(parseIPRange).sort((a, b) => Number(a.first - b.first));
  const intervals: string[] = [];
  let next = first;
  for (const hole of [...sorted, { first: first + size, size: 0n }]) {
    if (hole.first > next) intervals.push(`${formatIP(next, family)}-${formatIP(hole.first - 1n, family)}`);
    if (hole.first + hole.size > next) next = hole.first + hole.size;
  }
  return intervals;
}
