// Differences of one field that a correct operator has too.
import type { Symptom } from "../result.js";
import { type Fields, type State, separator, superseded } from "./state.js";

export type Difference = Symptom["fields"][number];

const wordsOf = (text: string): string[] => text.split(/([^\w.-]+|\.$)/);

/** Each word that differs repeats a masked field, such as a pod's node. Numbers are often equal by chance, so they must be named too. */
export function followsMaskedField({ path, expected, actual }: Difference, wanted: State, state: State): boolean {
  if (!expected || !actual) return false;
  const isNamed = (other: string): boolean => `${path} ${expected}`.toLowerCase().includes(other.replace(/.*[./]/, "").toLowerCase());
  const follows = (before: string, after = ""): boolean =>
    before === after ||
    Object.entries(wanted).some(([subject, { masked }]) =>
      Object.entries(masked).some(([other, usual]) => {
        const current = state[subject]?.masked[other] ?? usual;
        const isCopy = usual.split(separator).includes(before) && current.split(separator).includes(after);
        return current !== usual && isCopy && (!/^\d+$/.test(before) || isNamed(other));
      }),
    );
  const [words, others] = [wordsOf(expected), wordsOf(actual)];
  return follows(expected, actual) || (words.length === others.length && words.every((word, index) => follows(word, others[index])));
}

/** After a missed step, the operator creates the objects of several steps at once, so none of them supersedes another. */
export function differsOnlyInAge({ expected = "", actual = "" }: Difference): boolean {
  const valuesOf = (text: string): string => [...new Set(text.replaceAll(superseded, "").split(separator))].sort().join();
  return expected.includes(superseded) && valuesOf(expected) === valuesOf(actual);
}

/** Many operators add a condition only once it has been true. A fault can make that happen, and only a missed step can prevent it. */
export function findDormantCondition(path: string, expected: Fields, actual: Fields, hasSkippedStep: boolean): string | undefined {
  const condition = /^status\.conditions\[[^\]]*\]/.exec(path)?.[0];
  if (/\[(Ready|Available)\]$/.test(condition ?? "")) return undefined;
  const change = [expected, actual].map((fields) => fields[`${condition}.status`]).join();
  return change === ",False" || (change === "False," && hasSkippedStep) ? condition : undefined;
}
