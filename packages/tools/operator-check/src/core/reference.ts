// Learns from runs without faults what every run must end with.
import type { KubeObject } from "@lenj/client";
import { isBookkeeping } from "./masks.js";
import { learnKeys, learnNames, type Names } from "./names.js";
import { learnRelations, learnWords, type Place, type Relation, type Words } from "./relations.js";
import { collectKeys, exceptOriginals, type State, stateOf, subjectOf, withOriginals } from "./state.js";
import type { Snapshot, Stage, Trace } from "./trace.js";

export interface Expectation {
  readonly step: number;
  readonly state: State;
  /** By subject: the most that any reference run had. */
  readonly deletions: Readonly<Record<string, number>>;
  /** The fewest. */
  readonly deletionsMin: Readonly<Record<string, number>>;
  /** For each reference run, by subject. */
  readonly removedJobs: readonly Readonly<Record<string, number>>[];
  readonly restarts: readonly Readonly<Record<string, number>>[];
  readonly silenceMsMax: number;
  /** "SUBJECT PATH" of fields that every run has after this step, with different values. */
  readonly varyingFields: readonly string[];
  /** "SUBJECT PATH" of fields, and "SUBJECT" of objects, that only some runs have. */
  readonly unstableFields: readonly string[];
  /** The same for what changes as time passes. "Kind/*" stands for further objects of a kind. */
  readonly driftingFields: readonly string[];
  readonly relations: readonly Relation[];
  /** From `learnWords`, for each of `varyingFields`. */
  readonly fixedWords: Readonly<Record<string, Words>>;
}

export interface Reference {
  readonly names: Names;
  readonly initial: Snapshot;
  readonly stages: readonly Expectation[];
  /** The first state of the objects older than the runs that one of them has written. */
  readonly originals: readonly KubeObject[];
  readonly initialWatches: readonly string[];
  /** `symptomKey` of what goes wrong even without a fault. */
  readonly knownSymptoms: readonly string[];
}

export const symptomKey = ({ oracle, subject }: Trace["symptoms"][number]): string => `${oracle} ${subject}`;

export function countSubjects(objects: readonly KubeObject[] = [], names: Names): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const subject of objects.map((object) => subjectOf(object, names))) counts[subject] = (counts[subject] ?? 0) + 1;
  return counts;
}

export const keysOf = (...records: readonly object[]): string[] => [...new Set(records.flatMap(Object.keys))].sort();
export const keyOf = ({ subject, path }: Place): string => `${subject} ${path}`;

export const isUnstable = (key: string, { unstableFields, driftingFields }: Expectation): boolean =>
  unstableFields.includes(key) || driftingFields.includes(key);

function findVariation(states: readonly State[]): { varying: Place[]; unstableFields: string[] } {
  const varying: Place[] = [];
  const unstableFields: string[] = [];
  for (const subject of keysOf(...states)) {
    if (new Set(states.map((state) => state[subject]?.count)).size > 1) {
      unstableFields.push(subject);
      continue;
    }
    const all = states.map((state) => state[subject]?.fields ?? {});
    for (const path of keysOf(...all)) {
      const values = new Set(all.map((fields) => fields[path]));
      if (values.size === 1) continue;
      if (values.has(undefined) || values.has("")) unstableFields.push(keyOf({ subject, path }));
      else varying.push({ subject, path });
    }
  }
  return { varying, unstableFields };
}

const driftOf = ({ drift }: Stage, names: Names): string[] =>
  drift
    .filter(({ object }) => !isBookkeeping(object))
    .flatMap(({ object, path }) => (path === "" ? [subjectOf(object, names), `${object.kind}/*`] : `${subjectOf(object, names)} ${path}`));

/** The first trace must have all stages. */
export function learnReference(traces: readonly Trace[]): Reference {
  const complete = traces.filter(({ stages }) => stages.length === traces[0]?.stages.length);
  const objectNames = learnNames(
    complete.map(({ stages, writes }) => [
      ...stages.flatMap(({ objects }) => objects.flatMap(({ metadata }) => [metadata?.name ?? "", metadata?.namespace ?? ""])),
      ...writes.map(({ name }) => name),
    ]),
    traces[0]?.stages[0],
  );
  const names = { ...objectNames, keys: learnKeys(complete.map(({ stages }) => collectKeys(stages, objectNames))) };
  const originals: KubeObject[] = [];
  for (const { stages } of complete) originals.push(...exceptOriginals(stages.at(-1)?.originals, originals));
  const histories = complete.map(({ stages }) => stages.map((stage) => stateOf(withOriginals(stage, originals), names)));
  // What time has changed stays different in later steps.
  const drifting = new Set<string>();
  const stages = (traces[0]?.stages ?? []).map(({ step }, index): Expectation => {
    const runs = complete.flatMap((trace) => trace.stages[index] ?? []);
    const samples = histories.map((states) => ({ state: states[index] ?? {}, previous: states[index - 1] }));
    for (const key of runs.flatMap((run) => driftOf(run, names))) drifting.add(key);
    const variation = findVariation(samples.map(({ state }) => state));
    const varying = variation.varying.filter((place) => !drifting.has(keyOf(place)) && !drifting.has(place.subject));
    const counts = runs.map((run) => countSubjects(run.deleted, names));
    const deletionsBy = (choose: (...all: number[]) => number): Record<string, number> =>
      Object.fromEntries(keysOf(...counts).map((subject) => [subject, choose(...counts.map((count) => count[subject] ?? 0))]));
    return {
      step,
      state: samples[0]?.state ?? {},
      deletions: deletionsBy(Math.max),
      deletionsMin: deletionsBy(Math.min),
      removedJobs: runs.map((run) => countSubjects(run.removedJobs, names)),
      restarts: runs.map((run) => countSubjects(run.restarts, names)),
      silenceMsMax: Math.max(...runs.map(({ silenceMsMax }) => silenceMsMax)),
      varyingFields: varying.map(keyOf),
      unstableFields: variation.unstableFields.filter((key) => !drifting.has(key)),
      driftingFields: [...drifting],
      relations: learnRelations(varying, samples),
      fixedWords: Object.fromEntries(varying.map((field) => [keyOf(field), learnWords(field, samples)])),
    };
  });
  return {
    names,
    initial: traces[0]?.initial ?? { objects: [], deleted: [] },
    stages,
    originals,
    initialWatches: traces[0]?.initialWatches ?? [],
    knownSymptoms: traces.flatMap(({ symptoms }) => symptoms.map(symptomKey)),
  };
}
