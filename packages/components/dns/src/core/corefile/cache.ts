// The settings of CoreDNS' cache plugin. Pure.
//
// Source: https://coredns.io/plugins/cache/
import { CorefileError, type Directive, isInZone, normalizeName, type Refuse } from "./syntax.js";

type Kind = "success" | "denial";

interface Bounds {
  readonly secondsMin: number;
  readonly secondsMax: number;
}

export interface Cache extends Readonly<Record<Kind, Bounds & { readonly disabledZones: readonly string[] }>> {
  readonly zones: readonly string[];
}

/** What the cache does with the responses for one name. It sets the time to live also of those that it does not keep. */
export type Caching = Readonly<Record<Kind, Bounds & { readonly isKept: boolean }>>;

const kinds = ["success", "denial"] as const;

export const cacheOf = (seconds?: number, zones: readonly string[] = ["."]): Cache => ({
  zones,
  success: { secondsMin: 5, secondsMax: seconds ?? 3_600, disabledZones: [] },
  denial: { secondsMin: 5, secondsMax: seconds ?? 1_800, disabledZones: [] },
});

/** Throws CorefileError. */
export function parseCache({ line, words, block = [] }: Directive, refuse: Refuse): Cache {
  const numberOf = (at: number, text: string | undefined, least: number): number | undefined => {
    if (text === undefined) return undefined;
    if (!(isInteger(text) && Number(text) >= least)) throw new CorefileError(at, `expected a number of at least ${least}, got ${text}`);
    return Number(text);
  };
  const zonesOf = (names: readonly string[]): string[] => (names.length === 0 ? ["."] : names.map(normalizeName));
  const rest = words.slice(1);
  const seconds = numberOf(line, isInteger(rest[0] ?? "") ? rest.shift() : undefined, 1);
  const cache = { ...cacheOf(seconds, zonesOf(rest)) };
  for (const option of block) {
    const [first, second, ...more] = option.words;
    const kind = kinds.find((one) => one === (first === "disable" ? second : first));
    if (kind === undefined) {
      // Prefetching only makes a response newer.
      if (first !== "prefetch") refuse(option);
    } else if (first === "disable") cache[kind] = { ...cache[kind], disabledZones: zonesOf(more) };
    else {
      const secondsMax = numberOf(option.line, more[0], 1) ?? cache[kind].secondsMax;
      cache[kind] = { ...cache[kind], secondsMax, secondsMin: numberOf(option.line, more[1], 0) ?? cache[kind].secondsMin };
    }
  }
  return cache;
}

const isInteger = (text: string): boolean => /^[+-]?\d+$/.test(text);

/** Undefined: the name is outside the cache's zones. */
export function cachingOf(cache: Cache | undefined, name: string): Caching | undefined {
  const isIn = (zones: readonly string[]): boolean => zones.some((zone) => isInZone(name, zone));
  if (cache === undefined || !isIn(cache.zones)) return undefined;
  const of = ({ disabledZones, ...bounds }: Cache[Kind]): Caching[Kind] => ({ ...bounds, isKept: !isIn(disabledZones) });
  return { success: of(cache.success), denial: of(cache.denial) };
}

/** The time to live of a response whose records have these. */
export const cachedSeconds = (ttls: readonly number[], { secondsMin, secondsMax }: Bounds): number =>
  Math.min(secondsMax, Math.max(secondsMin, Math.min(...ttls)));
