// Compares the fields of one object with the reference.
import { type Difference, findHarmless } from "./harmless.js";
import { type Expectation, isUnstable, keyOf, keysOf } from "./reference.js";
import { describeViolation, describeWrongWords, type Sample } from "./relations.js";
import { type IgnoreTest, itemsSuffix } from "./state.js";

const isBelow = (path: string, parent: string): boolean => path.startsWith(`${parent}.`) || path.startsWith(`${parent}[`);

function findBrokenRules(subject: string, sample: Sample, { relations, fixedWords }: Expectation, isIgnored: IgnoreTest): Difference[] {
  const fields = sample.state[subject]?.fields ?? {};
  return [
    ...relations
      .filter(({ field, other }) => field.subject === subject && !isIgnored(other.subject, other.path))
      .map((relation) => ({
        path: relation.field.path,
        expected: describeViolation(relation, sample),
        actual: fields[relation.field.path],
      })),
    ...Object.entries(fields).map(([path, actual]) => {
      const words = fixedWords[keyOf({ subject, path })];
      return { path, expected: words && describeWrongWords(words, actual), actual };
    }),
  ].filter(({ path, expected }) => expected !== undefined && !isIgnored(subject, path));
}

export function compareFields(
  subject: string,
  sample: Sample,
  expectation: Expectation,
  isIgnored: IgnoreTest,
  { skippedStep, onAccepted }: { readonly skippedStep?: number | undefined; readonly onAccepted?: ((field: string) => void) | undefined },
): Difference[] {
  const { state: wanted, varyingFields } = expectation;
  const [before, after] = [wanted[subject]?.fields ?? {}, sample.state[subject]?.fields ?? {}];
  const paths = keysOf(before, after);
  const varies = (path: string): boolean => varyingFields.includes(keyOf({ subject, path }));
  const changed = paths
    .map((path) => ({ path, expected: before[path], actual: after[path] }))
    .filter((difference) => {
      const { path, expected, actual } = difference;
      if (expected === actual || isIgnored(subject, path) || isUnstable(keyOf({ subject, path }), expectation)) return false;
      if (varies(path)) return !actual;
      const accepted = findHarmless(subject, difference, [wanted, sample.state], skippedStep !== undefined);
      if (accepted !== undefined) onAccepted?.(keyOf({ subject, path: accepted }));
      return accepted === undefined;
    });
  /** The difference of a list or map says nothing beyond those of the fields in it. */
  const isImplied = ({ path, expected, actual }: Difference): boolean => {
    const parent = path.endsWith(itemsSuffix) ? path.slice(0, -itemsSuffix.length) : path;
    const inner = paths.filter((other) => other !== path && isBelow(other, parent));
    const isInnerChanged = changed.some((other) => inner.includes(other.path));
    // A list's items as a set matter only where their order is random.
    if (parent !== path) return isInnerChanged || !inner.some(varies) || inner.some((other) => isIgnored(subject, other));
    return /^({}|\[])$/.test(`${expected ?? ""}${actual ?? ""}`) && inner.length > 0 && !isInnerChanged;
  };
  return [...changed, ...findBrokenRules(subject, sample, expectation, isIgnored)]
    .filter((one) => !isImplied(one))
    .filter((one, index, all) => all.findIndex(({ path }) => path === one.path) === index);
}
