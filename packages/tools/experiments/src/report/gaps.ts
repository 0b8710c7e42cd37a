// Sums up what the runs of an exploration did not check. Pure.

export interface Gap {
  /** As the first of those runs reported it. */
  readonly text: string;
  readonly runs: number;
}

/** Takes the "not checked" entries of each run. Entries that differ only in their durations are one gap. The most frequent comes first. */
export function countGaps(runs: readonly (readonly string[])[]): Gap[] {
  const gaps = new Map<string, Gap>();
  for (const texts of runs)
    for (const [key, text] of new Map(texts.map((one) => [one.replaceAll(/[\d.]+ m?s\b/g, ""), one]))) {
      const gap = gaps.get(key) ?? { text, runs: 0 };
      gaps.set(key, { ...gap, runs: gap.runs + 1 });
    }
  return [...gaps.values()].sort((a, b) => b.runs - a.runs);
}
