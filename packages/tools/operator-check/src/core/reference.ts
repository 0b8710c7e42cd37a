// Learns from runs without faults what every run must end with.
import { learnNames, type Names } from "./names.js";
import { type State, stateOf, subjectOf } from "./state.js";
import type { Snapshot, Trace } from "./trace.js";

export interface Expectation {
  readonly step: number;
  readonly state: State;
  /** By subject: the most that any reference run had. */
  readonly deletions: Readonly<Record<string, number>>;
  readonly silenceMsMax: number;
  /** "SUBJECT PATH" of fields that differed between the runs after this step. */
  readonly varyingFields: readonly string[];
}

export interface Reference {
  readonly names: Names;
  readonly stages: readonly Expectation[];
  /** "SUBJECT PATH" of fields that are always set, but to different values. */
  readonly randomFields: readonly string[];
  /** "SUBJECT PATH" of fields, and "SUBJECT" of objects, that only some runs have. */
  readonly unstableFields: readonly string[];
  readonly initialWatches: readonly string[];
  /** `symptomKey` of what goes wrong even without a fault. */
  readonly knownSymptoms: readonly string[];
}

export const symptomKey = ({ oracle, subject }: Trace["symptoms"][number]): string => `${oracle} ${subject}`;

export function countDeletions({ deleted }: Snapshot, names: Names): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const subject of deleted.map((object) => subjectOf(object, names))) counts[subject] = (counts[subject] ?? 0) + 1;
  return counts;
}

export const keysOf = (...records: readonly object[]): string[] => [...new Set(records.flatMap(Object.keys))].sort();

export function learnReference(traces: readonly Trace[]): Reference {
  const names = learnNames(
    traces.map(({ stages, writes }) => [
      ...stages.flatMap(({ objects }) => objects.flatMap(({ metadata }) => [metadata?.name ?? "", metadata?.namespace ?? ""])),
      ...writes.map(({ name }) => name),
    ]),
  );
  const random = new Set<string>();
  const unstable = new Set<string>();
  const stages = (traces[0]?.stages ?? []).map(({ step }, index): Expectation => {
    const runs = traces.flatMap((trace) => trace.stages[index] ?? []);
    const states = runs.map(({ objects }) => stateOf(objects, names));
    const varyingFields: string[] = [];
    for (const subject of keysOf(...states)) {
      if (new Set(states.map((state) => state[subject]?.count)).size > 1) unstable.add(subject);
      const all = states.flatMap((state) => state[subject] ?? []).map(({ fields }) => fields);
      for (const path of keysOf(...all)) {
        const values = new Set(all.map((fields) => fields[path]));
        if (values.size <= 1) continue;
        varyingFields.push(`${subject} ${path}`);
        (values.has(undefined) ? unstable : random).add(`${subject} ${path}`);
      }
    }
    const counts = runs.map((run) => countDeletions(run, names));
    return {
      step,
      varyingFields,
      state: states[0] ?? {},
      deletions: Object.fromEntries(keysOf(...counts).map((subject) => [subject, Math.max(...counts.map((count) => count[subject] ?? 0))])),
      silenceMsMax: Math.max(...runs.map(({ silenceMsMax }) => silenceMsMax)),
    };
  });
  return {
    names,
    stages,
    randomFields: [...random],
    unstableFields: [...unstable],
    initialWatches: traces[0]?.initialWatches ?? [],
    knownSymptoms: traces.flatMap(({ symptoms }) => symptoms.map(symptomKey)),
  };
}
