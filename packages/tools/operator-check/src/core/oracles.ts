// Judges a settled state: against the reference, and by itself.
import { invariant } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import type { Oracle, Symptom } from "../result.js";
import { compareFields } from "./field-differences.js";
import { isBuiltInFinalizer } from "./masks.js";
import { noNames } from "./names.js";
import { countSubjects, type Expectation, isUnstable, keyOf, keysOf, type Reference } from "./reference.js";
import type { Sample } from "./relations.js";
import { compileIgnore, type Entry, exceptOriginals, flatten, type State, stateOf, subjectOf, withOriginals } from "./state.js";
import type { Snapshot } from "./trace.js";

export interface Comparison {
  readonly reference: Reference;
  readonly step: number;
  readonly ignore: readonly string[];
  /** The first earlier step whose desired state the operator never saw. */
  readonly skippedStep?: number | undefined;
  /** The state of this run after the previous step, if that settled. */
  readonly previous?: State | undefined;
  /** Gets "SUBJECT PATH" or "SUBJECT" of each difference that a rule accepts. */
  readonly onAccepted?: ((field: string) => void) | undefined;
}

/** Causes come before their usual consequences. */
const order: readonly Oracle[] = [
  "crash",
  "hot-loop",
  "invariant",
  "stuck-finalizer",
  "extra-deletion",
  "duplicate",
  "orphan",
  "end-state",
  "status",
  "step-failed",
];

export const sortSymptoms = (symptoms: readonly Symptom[]): Symptom[] =>
  symptoms.toSorted((a, b) => order.indexOf(a.oracle) - order.indexOf(b.oracle));

export const symptomOf = (oracle: Oracle, subject: string, predicate: string, fields: Symptom["fields"] = []): Symptom => ({
  oracle,
  subject,
  message: `${subject} ${predicate}`,
  fields,
});

const times = (count: number): string => ["never", "once", "twice"][count] ?? `${count} times`;
const compareCounts = (verb: string, ...counts: [actual: number, expected: number]): string =>
  `${counts.map((count) => (count === 0 ? `never ${verb}` : `${verb} ${times(count)}`)).join(", but ")} without the fault`;
const isTerminating = (entry: Entry | undefined): boolean => entry?.fields["metadata.deletionTimestamp"] !== undefined;
export const stuck = (subject: string, finalizers: string): Symptom => ({
  ...symptomOf("stuck-finalizer", subject, `is still terminating, held by the finalizer ${finalizers}`),
  ...(finalizers.split(", ").some((name) => name.startsWith("kubernetes.io/")) && { cause: "protected" }),
});

function compareExistence(subject: string, expected: Entry | undefined, actual: Entry | undefined): Symptom | undefined {
  const surplus = (actual?.count ?? 0) - (expected?.count ?? 0);
  if ((expected ?? actual)?.isEdit && surplus !== 0)
    return symptomOf(
      "end-state",
      subject,
      `${surplus < 0 ? "lacks a change that the operator makes" : "has a change that the operator does not make"} without the fault`,
    );
  if (expected?.isExpiring !== false && actual?.isExpiring !== false && surplus !== 0)
    return symptomOf(surplus > 0 ? "duplicate" : "end-state", subject, compareCounts("ran", actual?.count ?? 0, expected?.count ?? 0));
  if (actual === undefined) return symptomOf("end-state", subject, "is missing");
  const finalizers = actual.fields["metadata.finalizers"];
  if (isTerminating(actual) && !isTerminating(expected) && finalizers !== undefined) return stuck(subject, finalizers);
  if (expected === undefined)
    return actual.hasOwner
      ? symptomOf("end-state", subject, "exists, but does not without the fault")
      : symptomOf("orphan", subject, "is left behind without an owner");
  if (actual.count === expected.count) return undefined;
  const oracle = actual.count > expected.count && !actual.isDerived ? "duplicate" : "end-state";
  return symptomOf(oracle, subject, `exists ${times(actual.count)}, but ${times(expected.count)} without the fault`);
}

/** A StatefulSet keeps the PVCs of replicas that it once had, so they record history in every correct operator. */
const isRetainedClaim = (subject: string): boolean => /^PersistentVolumeClaim\/.*-\d+$/.test(subject);

/** What the steps ask for: their objects without an owner, apart from the status. */
const desiredStateOf = (state: State): string =>
  JSON.stringify(
    keysOf(state)
      .filter(
        (subject) => !(state[subject]?.hasOwner || state[subject]?.isByOperator || state[subject]?.isEdit || isRetainedClaim(subject)),
      )
      .map((subject) => [subject, keysOf(state[subject]?.fields ?? {}).map((path) => [path, state[subject]?.fields[path]])] as const)
      .map(([subject, fields]) => [subject, fields.filter(([path]) => !path?.startsWith("status."))]),
  );

/** If an operator misses a change and its reversal, it rightly stays in the state that it had before both. */
export function compareState(snapshot: Snapshot, comparison: Comparison): Symptom[] {
  const { reference, step, skippedStep, previous } = comparison;
  const state = stateOf(withOriginals(snapshot, reference.originals), reference.names);
  const unexpected = stateOf({ ...snapshot, objects: exceptOriginals(snapshot.originals, reference.originals) }, reference.names);
  const stages = reference.stages.map((stage) => ({ ...stage, state: { ...unexpected, ...stage.state } }));
  const expected = stages.find((stage) => stage.step === step);
  invariant(expected !== undefined, () => `The reference has no step ${step}`);
  const initialStage = (): Expectation => ({
    ...expected,
    step: -1,
    state: { ...unexpected, ...stateOf(withOriginals(reference.initial, reference.originals), reference.names) },
  });
  const seenCount = stages.filter((stage) => stage.step < (skippedStep ?? 0)).length;
  const earlier = (skippedStep === undefined ? [] : [initialStage(), ...stages])
    .slice(seenCount)
    .filter((stage) => stage.step < step && desiredStateOf(stage.state) === desiredStateOf(expected.state))
    .map((stage) => differencesOf({ state }, stage, comparison));
  const differences = differencesOf({ state, previous }, expected, comparison);
  const fewest = earlier.reduce((best, other) => (other.length < best.length ? other : best), differences);
  const unreplaced = findUnreplaced(snapshot, comparison).filter(({ subject }) => !fewest.some((other) => other.subject === subject));
  return [...fewest, ...unreplaced, ...compareEvents(snapshot, state, expected, comparison)];
}

/** An object that is deleted and created again, as a pod is for a restart, may look the same afterwards. */
function findUnreplaced({ deleted, gone = deleted }: Snapshot, { reference, step, ignore, skippedStep }: Comparison): Symptom[] {
  const stages = skippedStep !== undefined ? [] : reference.stages.filter((stage) => stage.step <= step);
  const [counts, isIgnored] = [countSubjects(gone, reference.names), compileIgnore(ignore)];
  return Object.entries(stages.at(-1)?.deletionsMin ?? {}).flatMap(([subject, wanted]) => {
    const count = counts[subject] ?? 0;
    if (count >= wanted || isIgnored(subject) || stages.some((stage) => isUnstableObject(subject, stage))) return [];
    const fact = count === 0 ? "was never deleted" : `was deleted ${times(count)}`;
    return [symptomOf("end-state", subject, `${fact}, but ${times(wanted)} without the fault`)];
  });
}

/** Events that leave no trace in the state: what is counted, the verb for it, and the oracle for too many. */
const countedEvents = [
  ["removedJobs", "ran", "duplicate"],
  ["restarts", "got a restart request", "extra-deletion"],
] as const;

function compareEvents(snapshot: Snapshot, state: State, expectation: Expectation, comparison: Comparison): Symptom[] {
  const isIgnored = compileIgnore(comparison.ignore);
  return countedEvents.flatMap(([events, verb, oracle]) => {
    const counts = countSubjects(snapshot[events], comparison.reference.names);
    return keysOf(counts, ...expectation[events]).flatMap((subject) => {
      // Jobs that still exist have run too. A difference in their number is a symptom of its own.
      const [kept = 0, keptUsually = 0] = [state, expectation.state].map((one) => (events === "removedJobs" ? one[subject]?.count : 0));
      const [count, usual] = [counts[subject] ?? 0, expectation[events].map((run) => run[subject] ?? 0)];
      const wanted = Math.min(Math.max(count, comparison.skippedStep !== undefined ? 0 : Math.min(...usual)), Math.max(...usual));
      if (count === wanted || kept !== keptUsually || isIgnored(subject) || isUnstableObject(subject, expectation)) return [];
      // A workload may be restarted periodically.
      if (events === "restarts" && expectation.driftingFields.some((key) => key.startsWith(`${subject} `))) {
        comparison.onAccepted?.(keyOf({ subject, path: "spec.template" }));
        return [];
      }
      const predicate = compareCounts(verb, kept + count, kept + wanted);
      return [symptomOf(count > wanted ? oracle : "end-state", subject, predicate)];
    });
  });
}

/** How many of these objects may only be what remains of the steps that the operator has missed. */
function countRemains(subject: string, { state, step }: Expectation, { stages }: Reference, skippedStep: number): number {
  const { count = 0, isEdit, isExpiring } = state[subject] ?? {};
  if (isRetainedClaim(subject) || isEdit) return count;
  const countBefore = (end: number): number => stages.findLast((stage) => stage.step < end)?.state[subject]?.count ?? 0;
  return isExpiring ? countBefore(step) - countBefore(skippedStep) : 0;
}

function differencesOf(sample: Sample, expectation: Expectation, comparison: Comparison): Symptom[] {
  const { reference, ignore, skippedStep, onAccepted } = comparison;
  const [{ state }, { state: wanted }] = [sample, expectation];
  const isIgnored = compileIgnore(ignore);
  const rank = (subject: string): number => Number((state[subject] ?? wanted[subject])?.isDerived);
  const subjects = keysOf(wanted, state).filter((subject) => !isIgnored(subject) && !isUnstableObject(subject, expectation));
  return subjects
    .sort((a, b) => rank(a) - rank(b))
    .flatMap((subject) => {
      const missingCount = (wanted[subject]?.count ?? 0) - (state[subject]?.count ?? 0);
      if (skippedStep !== undefined && missingCount > 0 && missingCount <= countRemains(subject, expectation, reference, skippedStep)) {
        onAccepted?.(subject);
        return [];
      }
      const symptom = compareExistence(subject, wanted[subject], state[subject]);
      if (symptom !== undefined) return [symptom];
      const fields = compareFields(subject, sample, expectation, isIgnored, comparison);
      if (fields.length === 0) return [];
      return fields.every(({ path }) => path.startsWith("status."))
        ? [symptomOf("status", subject, "reports a different status than without the fault", fields)]
        : [symptomOf("end-state", subject, "ends in a different state than without the fault", fields)];
    });
}

const isUnstableObject = (subject: string, expectation: Expectation): boolean =>
  isUnstable(subject, expectation) || (expectation.state[subject] === undefined && isUnstable(subject.replace(/\/.*/, "/*"), expectation));

export function compareDeletions(snapshot: Snapshot, { reference, step, ignore }: Comparison): Symptom[] {
  const stages = reference.stages.filter((stage) => stage.step <= step);
  const counts = countSubjects(snapshot.deleted, reference.names);
  const isIgnored = compileIgnore(ignore);
  return keysOf(counts).flatMap((subject) => {
    const [count, allowed] = [counts[subject] ?? 0, stages.at(-1)?.deletions[subject] ?? 0];
    if (count <= allowed || isIgnored(subject) || stages.some((stage) => isUnstableObject(subject, stage))) return [];
    return [symptomOf("extra-deletion", subject, `was deleted ${times(count)}, but ${times(allowed)} without the fault`)];
  });
}

/** What is wrong with a settled state even if every run has it. A finalizer may rightly wait for a later step, so only the last counts. */
export function inspectState(objects: readonly KubeObject[], isLast: boolean, ignore: readonly string[]): Symptom[] {
  const isIgnored = compileIgnore(ignore);
  const unready = objects.filter((object) => {
    const { kind, spec, status } = object as KubeObject & { spec?: { replicas?: number }; status?: { readyReplicas?: number } };
    return (kind === "Deployment" || kind === "StatefulSet") && spec?.replicas !== 0 && !status?.readyReplicas;
  });
  return objects.flatMap((object) => {
    const subject = subjectOf(object, noNames);
    if (isIgnored(subject)) return [];
    const { deletionTimestamp, finalizers = [], uid } = object.metadata ?? {};
    const custom = finalizers.filter((name) => !isBuiltInFinalizer(name));
    if (deletionTimestamp) return isLast && custom.length > 0 ? [stuck(subject, custom.join(", "))] : [];
    const workload = unready.find(({ metadata }) => metadata?.ownerReferences?.some((owner) => owner.uid === uid));
    const path = "status.conditions[Ready].status";
    if (workload === undefined || flatten(object).fields[path] !== "True" || isIgnored(subject, path)) return [];
    return [symptomOf("status", subject, `reports Ready, but its ${subjectOf(workload, noNames)} has no ready pod`)];
  });
}
