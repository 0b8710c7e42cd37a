// "Did you mean" for misspelled names. Pure.
import { editDistance } from "@lenj/base";

const lengthMax = 100;

/** ` Did you mean "store-1"?` for the closest candidate, or "" if none is close. */
export function suggest(given: string, candidates: Iterable<string>): string {
  if (given.length > lengthMax) return "";
  let best: string | undefined;
  let bestDistance = Math.max(1, Math.floor(given.length / 3)) + 1;
  for (const candidate of candidates) {
    const distance = editDistance(given.toLowerCase(), candidate.toLowerCase());
    if (distance < bestDistance && candidate !== given) [best, bestDistance] = [candidate, distance];
  }
  return best === undefined ? "" : ` Did you mean ${JSON.stringify(best)}?`;
}
