// Learns which parts of object names and keys are random, so that objects of different runs can be matched.
import { maskTimes, type RunTime } from "./times.js";

export interface Names {
  /** A time of the run within a name is random too, although the reference runs start in the same minute. */
  readonly time?: RunTime;
  /** Names that every reference run had. */
  readonly stable: readonly string[];
  /** Such as "backup-*". Each `*` is one word. */
  readonly patterns: readonly string[];
  /** By "SUBJECT PATH" of each map or list that has a random key in every run, such as the ID of a signing key. */
  readonly keys?: Readonly<Record<string, { readonly stable: readonly string[]; readonly prefix: string }>>;
}

export const noNames: Names = { stable: [], patterns: [] };

const wordsOf = (name: string): string[] => name.split(/([-.])/);

export function learnNames(seen: readonly (readonly string[])[], { wallMs, givenTimes }: RunTime = {}): Names {
  const time = { wallMs, givenTimes };
  const runs = seen.map((names) => names.map((name) => maskTimes(name, time, "*")));
  const vocabularies = runs.map((names) => new Set(names.flatMap(wordsOf)));
  const all = [...new Set(runs.flat())];
  const patternOf = (name: string): string =>
    wordsOf(name)
      .map((word) => (vocabularies.every((words) => words.has(word)) ? word : "*"))
      .join("");
  return {
    time,
    stable: all.filter((name) => patternOf(name) === name),
    patterns: [...new Set(all.map(patternOf))].filter((pattern) => pattern.includes("*")).sort(),
  };
}

export function canonicalName(actual: string, { time, stable, patterns }: Names): string {
  const name = time === undefined ? actual : maskTimes(actual, time, "*");
  if (name === "" || stable.includes(name)) return name;
  const words = wordsOf(name);
  const matches = (pattern: string[]): boolean =>
    pattern.length === words.length && pattern.every((word, index) => word === "*" || word === words[index]);
  return patterns.find((pattern) => matches(wordsOf(pattern))) ?? name;
}

/** Takes the keys of each run, by "SUBJECT PATH". */
export function learnKeys(runs: readonly ReadonlyMap<string, ReadonlySet<string>>[]): NonNullable<Names["keys"]> {
  const entries = [...(runs[0] ?? [])].flatMap(([parent, keys]) => {
    const stable = [...keys].filter((key) => runs.every((run) => run.get(parent)?.has(key)));
    const random = runs.map((run) => [...(run.get(parent) ?? [])].filter((key) => !stable.includes(key)));
    if (random.some(({ length }) => length === 0)) return [];
    const [first = "", ...others] = random.flat();
    const prefixes = [...first.matchAll(/[-./_]/g)].map(({ index }) => first.slice(0, index + 1));
    return [[parent, { stable, prefix: prefixes.findLast((prefix) => others.every((key) => key.startsWith(prefix))) ?? "" }] as const];
  });
  return Object.fromEntries(entries);
}

export function canonicalKey(parent: string, key: string, { keys }: Names): string {
  const random = keys?.[parent];
  return random === undefined || random.stable.includes(key) || !key.startsWith(random.prefix) ? key : `${random.prefix}*`;
}
