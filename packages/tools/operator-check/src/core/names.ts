// Learns which parts of object names are random, so that objects of different runs can be matched.

export interface Names {
  /** Names that every reference run had. */
  readonly stable: readonly string[];
  /** Such as "backup-*". Each `*` is one word. */
  readonly patterns: readonly string[];
}

export const noNames: Names = { stable: [], patterns: [] };

const wordsOf = (name: string): string[] => name.split(/([-.])/);

export function learnNames(runs: readonly (readonly string[])[]): Names {
  const vocabularies = runs.map((names) => new Set(names.flatMap(wordsOf)));
  const all = [...new Set(runs.flat())];
  const patternOf = (name: string): string =>
    wordsOf(name)
      .map((word) => (vocabularies.every((words) => words.has(word)) ? word : "*"))
      .join("");
  return {
    stable: all.filter((name) => patternOf(name) === name),
    patterns: [...new Set(all.map(patternOf))].filter((pattern) => pattern.includes("*")).sort(),
  };
}

export function canonicalName(name: string, { stable, patterns }: Names): string {
  if (name === "" || stable.includes(name)) return name;
  const words = wordsOf(name);
  const matches = (pattern: string[]): boolean =>
    pattern.length === words.length && pattern.every((word, index) => word === "*" || word === words[index]);
  return patterns.find((pattern) => matches(wordsOf(pattern))) ?? name;
}
