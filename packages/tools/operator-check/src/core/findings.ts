// Decides which symptoms repeat, and groups failed plans by cause.
import type { Finding, Oracle, PlanSummary, Symptom } from "../result.js";
import { compareDeletions, compareState } from "./oracles.js";
import { type Reference, symptomKey } from "./reference.js";
import { stateOf } from "./state.js";
import type { Trace, Write } from "./trace.js";

export interface Failure extends Pick<Trace, "symptoms" | "story" | "evidence"> {
  readonly plan: PlanSummary;
  readonly fingerprint: string;
}

/** The symptoms, and their fields, that both runs have. */
export function commonSymptoms(first: readonly Symptom[], second: readonly Symptom[]): Symptom[] {
  return first.flatMap((symptom) => {
    const other = second.find((one) => symptomKey(one) === symptomKey(symptom));
    const fields = symptom.fields.filter(({ path }) => other?.fields.some((field) => field.path === path));
    return other === undefined || (fields.length === 0 && symptom.fields.length > 0) ? [] : [{ ...symptom, fields }];
  });
}

/**
 * If the operator works through its objects or keys in a random order, the same fault damages another one in each run.
 * A random choice among them looks the same, but then the runs without faults differ in that kind too.
 */
export function repeatedSymptoms(latest: readonly Symptom[], earlier: readonly Symptom[], { stages }: Reference): Symptom[] {
  const common = commonSymptoms(latest, earlier);
  if (common.length > 0) return common;
  const kindOf = (subject: string): string => subject.replace(/\/.*/, "");
  const unstable = stages.flatMap(({ unstableFields }) => unstableFields.map(kindOf));
  return latest.filter(
    ({ oracle, subject }) =>
      !unstable.includes(kindOf(subject)) && earlier.some((other) => other.oracle === oracle && kindOf(other.subject) === kindOf(subject)),
  );
}

/** Plans have one cause if their most telling symptom is the same. The title of the step survives edits of the file, unlike its index. */
export function fingerprintOf([symptom]: readonly Symptom[], stepTitle: string, writes: readonly Pick<Write, "verb" | "name">[]): string {
  if (symptom === undefined) return "";
  // One object is often deleted by several code paths, which only the step of the fault tells apart.
  const isByOperator = writes.some(({ verb, name }) => verb === "delete" && symptom.subject.endsWith(`/${name}`));
  const detail = symptom.oracle === "extra-deletion" && isByOperator ? `(${stepTitle})` : symptom.fields[0]?.path;
  return [symptomKey(symptom), detail].filter(Boolean).join(" ");
}

/** One text for each field of a symptom, or for the symptom if it has none. */
export const effectsOf = (symptoms: readonly Symptom[]): string[] =>
  symptoms.flatMap((symptom) =>
    symptom.fields.length === 0 ? symptomKey(symptom) : symptom.fields.map(({ path }) => `${symptomKey(symptom)} ${path}`),
  );

/** The symptoms, and their fields, that are not among `effects`. */
export function exceptEffects(symptoms: readonly Symptom[], effects: readonly string[]): Symptom[] {
  const isNew = (symptom: Symptom): boolean => effectsOf([symptom]).some((effect) => !effects.includes(effect));
  return symptoms
    .filter(isNew)
    .map((symptom) => ({ ...symptom, fields: symptom.fields.filter((field) => isNew({ ...symptom, fields: [field] })) }));
}

const comparingOracles: readonly Oracle[] = ["extra-deletion", "duplicate", "orphan", "end-state", "status"];
export const isDifference = ({ oracle }: Symptom): boolean => comparingOracles.includes(oracle);

/** A reference that has learned more since the run allows one of its differences. */
export function isExplained(
  { symptoms, evidence }: Pick<Trace, "symptoms" | "evidence">,
  reference: Reference,
  ignore: readonly string[],
): boolean {
  if (evidence === undefined) return false;
  const remaining = evidence.flatMap(({ snapshot, previous, ...rest }) => {
    const comparison = { ...rest, reference, ignore, previous: previous && stateOf(previous, reference.names) };
    return [...compareState(snapshot, comparison), ...compareDeletions(snapshot, comparison)];
  });
  return exceptEffects(symptoms.filter(isDifference), effectsOf(remaining)).length > 0;
}

export const allSymptomsOf = ({ symptoms, furtherResults = [] }: Finding): Symptom[] => [
  ...symptoms,
  ...furtherResults.flatMap((result) => result.symptoms),
];

/** The first failure of each cause tells its story. */
export function groupFailures(failures: readonly Failure[]): Finding[] {
  const findings = new Map<string, Failure & { otherPlans: PlanSummary[]; furtherResults: Pick<Finding, "plan" | "symptoms">[] }>();
  for (const failure of failures) {
    const { plan, fingerprint, story } = failure;
    const finding = findings.get(fingerprint);
    if (finding === undefined)
      findings.set(fingerprint, { plan, symptoms: failure.symptoms, story, fingerprint, otherPlans: [], furtherResults: [] });
    else {
      const symptoms = exceptEffects(failure.symptoms, effectsOf(allSymptomsOf(finding)));
      finding.otherPlans.push(plan);
      if (symptoms.length > 0) finding.furtherResults.push({ plan, symptoms });
    }
  }
  return [...findings.values()];
}
