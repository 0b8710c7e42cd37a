// Ranges of addresses. Pure.
import { attempt, type IPRange, parseIP, parseIPRange } from "@lenj/base";
import type { IPFamily } from "./ip-family.js";

function tryRange(text: string): IPRange | undefined {
  return attempt(() => parseIPRange(text));
}

export const isRange = (text: string): boolean => tryRange(text) !== undefined;

export function isInRange(ip: string, range: string): boolean {
  const [address, parsed] = [parseIP(ip), tryRange(range)];
  if (address === undefined || address.family !== parsed?.family) return false;
  return address.value >= parsed.first && address.value < parsed.first + parsed.size;
}

/** The ranges of a family in a list; none when one of them is everything, since that allows all. */
export function parseRanges(texts: readonly string[], family: IPFamily = "IPv4"): string[] {
  const ranges = texts.map((text) => text.trim()).filter((text) => tryRange(text)?.family === family);
  return ranges.some((range) => range.endsWith("/0")) ? [] : ranges;
}
