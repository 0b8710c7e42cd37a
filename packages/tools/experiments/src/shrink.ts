// Reduces the faults of a failed run to those that the failure needs. Pure.
import { typedTextOf } from "@lenj/apimachinery/yaml";
import { type ScalarTag, stringify } from "yaml";
import type { ExperimentFile } from "./file/file-problems.js";
import { readDocument } from "./file/parse-experiment.js";
import type { FaultRecord } from "./record.js";

export type Mapping = Readonly<Record<string | number, unknown>>;

/**
 * Delta debugging (Zeller and Hildebrandt, 2002). `items` must fail. In the result, no single item can be left out. Each subset is
 * tried at most once.
 */
export async function minimize<T>(items: readonly T[], fails: (subset: readonly T[]) => Promise<boolean>): Promise<readonly T[]> {
  const tried = new Set<string>();
  const findFailing = async (subsets: readonly (readonly T[])[]): Promise<readonly T[] | undefined> => {
    for (const subset of subsets) {
      const key = subset.map((item) => items.indexOf(item)).join();
      if (tried.has(key)) continue;
      tried.add(key);
      if (await fails(subset)) return subset;
    }
    return undefined;
  };
  let kept = items;
  for (let count = 2; kept.length > 1;) {
    const boundary = (index: number): number => Math.floor((index * kept.length) / count);
    const parts = Array.from({ length: count }, (_, index) => kept.slice(boundary(index), boundary(index + 1)));
    // A run takes long, so a part is tried alone only as the complement of the other half.
    const smaller = await findFailing(parts.reverse().map((part) => kept.filter((item) => !part.includes(item))));
    if (smaller === undefined && count === kept.length) break;
    kept = smaller ?? kept;
    count = Math.min(kept.length, smaller === undefined ? count * 2 : Math.max(2, count - 1));
  }
  return kept.length === 1 && (await fails([])) ? [] : kept;
}

/** The occurrences of a Schedule are one entry of the file. */
export const removableFaults = (faults: readonly FaultRecord[]): readonly FaultRecord[] =>
  faults.filter(({ path }, index) => path[0] !== "faults" || faults.findIndex((other) => other.path.join() === path.join()) === index);

/** The text of the same experiment with only these faults, at their times and with their targets. */
export function withFaults(file: ExperimentFile, faults: readonly FaultRecord[], durationMs: number): string {
  const document = readDocument(file) as Mapping;
  const entries = faults.map(({ path, atMs, key, seed, chosen }) => {
    const entry = path.reduce((value, step) => value[step] as Mapping, document);
    return {
      ...(path[0] === "random" && { at: `${atMs / 1_000}s` }),
      ...entry,
      ...(chosen !== undefined && { [key]: chosen }),
      // Also with a fixed target: it chooses the peers, and what a power-off loses.
      seed,
    };
  });
  const duration = `${Math.max(durationMs, ...faults.map(({ atMs }) => atMs)) / 1_000}s`;
  return formatDocument({ ...document, duration, random: undefined, faults: entries });
}

/** The inverse of `readDocument`, without the comments. */
export function formatDocument(document: Mapping): string {
  // YAML 1.1, as Kubernetes reads it: "yes" and "off" need quotes.
  return stringify(
    document,
    function (this: object, key: string, value: unknown) {
      return ["number", "boolean"].includes(typeof value) ? new TypedScalar(typedTextOf(this, key)) : value;
    },
    { version: "1.1", lineWidth: 0, aliasDuplicateObjects: false, customTags: [typedScalarTag] },
  );
}

/** A number or boolean that is written as it was typed, because a command's argument 1.10 is not 1.1. */
class TypedScalar {
  constructor(readonly text: string) {}
}

const typedScalarTag: ScalarTag = {
  tag: "!typed",
  default: true,
  identify: (value) => value instanceof TypedScalar,
  resolve: (text) => text,
  stringify: ({ value }) => (value as TypedScalar).text,
};
