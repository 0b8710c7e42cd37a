// Differences of one field that a correct operator has too.
import type { Symptom } from "../result.js";
import { recordsHistory } from "./masks.js";
import { currentGeneration, type Fields, outdatedGeneration, type State, separator, superseded } from "./state.js";

export type Difference = Symptom["fields"][number];

const wordsOf = (text: string): string[] => text.split(/([^\w.-]+|\.$)/);

/** Each word that differs repeats a masked field, such as a pod's node. Numbers are often equal by chance, so they must be named too. */
function followsMaskedField({ path, expected, actual }: Difference, wanted: State, state: State): boolean {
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
function differsOnlyInAge({ expected = "", actual = "" }: Difference): boolean {
  const valuesOf = (text: string): string => [...new Set(text.replaceAll(superseded, "").split(separator))].sort().join();
  return expected.includes(superseded) && valuesOf(expected) === valuesOf(actual);
}

/** Many operators add a condition only once it has been true. A fault can make that happen, and only a missed step can prevent it. */
function findDormantCondition(path: string, expected: Fields, actual: Fields, hasSkippedStep: boolean): string | undefined {
  const condition = /^status\.conditions\[[^\]]*\]/.exec(path)?.[0];
  if (/\[(Ready|Available)\]$/.test(condition ?? "")) return undefined;
  const change = [expected, actual].map((fields) => fields[`${condition}.status`]).join();
  return change === ",False" || (change === "False," && hasSkippedStep) ? condition : undefined;
}

/** A condition that was set only once is as old as the first generation that the operator saw. */
const isNewerCondition = ({ path, expected, actual }: Difference): boolean =>
  path.startsWith("status.conditions[") && expected === outdatedGeneration && actual === currentGeneration;

/** The path that the report lists, if the difference is accepted. */
export function findHarmless(
  subject: string,
  difference: Difference,
  [wanted, state]: readonly [State, State],
  hasSkippedStep: boolean,
): string | undefined {
  const { path } = difference;
  const [before, after] = [wanted[subject]?.fields ?? {}, state[subject]?.fields ?? {}];
  const isHistory = hasSkippedStep && (differsOnlyInAge(difference) || recordsHistory(after, path));
  if (isHistory || isNewerCondition(difference) || followsMaskedField(difference, wanted, state)) return path;
  return findDormantCondition(path, before, after, hasSkippedStep);
}
