// Derives fault plans from a reference run, prunes equivalent ones and ranks the rest.
//
// A plan is only derived if a real cluster can produce its fault:
// P1. Only a read with resourceVersion=0 is served from the past, and only to a process that has seen nothing newer.
// P2. Only a write with a resourceVersion conflicts, and the object really changes first.
// P3. A watch is delayed or expires. Its events are never reordered, or dropped while it continues.
// P4. Two replicas run only if the operator uses leader election.
import type { Step } from "../check.js";
import type { FaultKind, PlanSummary } from "../result.js";
import { canonicalName, type Names } from "./names.js";
import { stateOf } from "./state.js";
import { formatRequest, type Stage, type Trace, type Write } from "./trace.js";

export interface Plan extends PlanSummary {
  /** From `writeID`: the write that the fault hits, or the moment of a stale cache. */
  readonly write?: string | undefined;
  /** Default: all resources. */
  readonly resource?: string | undefined;
  /** The stage at whose end the fault ends, or the operator restarts onto a stale cache. */
  readonly lastStep: number;
  /** The run ends once it has recovered, because another plan of its kind continues from the same state. */
  readonly endsEarly?: boolean;
}

export interface Candidate extends Plan {
  /** Plans with the same value leave the operator in the same situation. */
  readonly equivalence: string;
  /** Higher is more promising. */
  readonly score: number;
}

export const faultScores: Readonly<Record<Exclude<FaultKind, "none">, number>> = {
  "crash-after": 8,
  "missed-states": 8,
  "stale-restart": 6,
  "lost-response": 6,
  "server-error": 5,
  conflict: 5,
  "lagging-watch": 5,
  "crash-before": 4,
  "expired-watch": 4,
  "two-leaders": 3,
  throttle: 2,
};

export const noFault: PlanSummary = { id: "none", kind: "none", step: 0, description: "No fault is injected" };

type Steps = readonly Pick<Step, "type">[];
type Target = Pick<Write, "step" | "verb" | "resource" | "subresource" | "name">;

/** Identifies a write across runs. A create is identified without its name, which the server may choose. */
export function writeID(write: Target, earlier: readonly Target[], names: Names): string {
  const keyOf = ({ step, verb, resource, subresource, name }: Target): string => {
    const shown = verb === "create" && subresource === "" ? "" : canonicalName(name, names).replace(/[^\w.-]/g, "_");
    return `${step + 1}:${verb}:${[resource, shown, subresource].filter(Boolean).join("/")}`;
  };
  const key = keyOf(write);
  return `${key}:${earlier.filter((other) => keyOf(other) === key).length + 1}`;
}

type Draft = Omit<Plan, "id" | "kind"> & { readonly equivalence?: string | undefined; readonly weight: number };

function candidate(kind: keyof typeof faultScores, place: string, { weight, equivalence, ...plan }: Draft): Candidate {
  const id = `${kind}:${place}`;
  return { ...plan, id, kind, equivalence: equivalence ?? id, score: faultScores[kind] * weight };
}

const describeWrite = (write: Write, names: Names): string =>
  `request to ${formatRequest({ ...write, name: canonicalName(write.name, names) })}`;

/** For each stage, the first one that executes the same step from the same state. */
function findOriginals({ stages }: Trace, names: Names, steps: Steps): Map<number, number> {
  const situations = stages.map(({ step }, index) => JSON.stringify([steps[step], stateOf(stages[index - 1]?.objects ?? [], names)]));
  return new Map(stages.map(({ step }, index) => [step, stages[situations.indexOf(situations[index] ?? "")]?.step ?? step]));
}

/** A command can observe what the operator does outside the cluster, so equal objects no longer mean an equal state. */
const seesSideEffects = (steps: Steps): boolean => steps.some(({ type }) => type === "run");

function planWrites(trace: Trace, names: Names, steps: Steps): Candidate[] {
  const { writes, hasLeaderElection } = trace;
  const originals = findOriginals(trace, names, steps);
  // The same change, between the same two requests, is the same place in the operator's code.
  const places = writes.map(({ step, fields }, index) => {
    const around = writes.slice(Math.max(0, index - 1), index + 2).filter((write) => write.step === step);
    return seesSideEffects(steps)
      ? `${index}`
      : `${originals.get(step)} ${around.indexOf(writes[index] as Write)} ${around.map((write) => describeWrite(write, names))} ${fields}`;
  });
  const ids = writes.map((write, index) => writeID(write, writes.slice(0, index), names));
  return writes.flatMap((write, index) => {
    const { step, verb, subresource, name } = write;
    const request = describeWrite(write, names);
    const repeats = writes.slice(0, index).filter((other) => describeWrite(other, names) === request).length;
    const previous = writes[index - 1]?.step === step ? writes[index - 1] : undefined;
    // Neither a deletion nor the creation of a random name can simply be repeated.
    const isRisky = verb === "delete" || previous?.verb === "delete" || canonicalName(name, names) !== name;
    const weight = isRisky ? 2 : 1 / (1 + repeats / 2);
    const plan = (kind: keyof typeof faultScores, description: string, equivalence = `${kind} ${places[index]}`): Candidate =>
      candidate(kind, ids[index] ?? "", { step, lastStep: step, write: ids[index], description, equivalence, weight });
    const followsDirectly = previous?.revisionAfter === write.revisionBefore && !seesSideEffects(steps);
    const isExec = subresource === "exec";
    return [
      plan("crash-after", `The operator crashes after its ${request}`),
      plan("crash-before", `The operator crashes before its ${request}`, followsDirectly ? `crash-after ${places[index - 1]}` : undefined),
      plan("lost-response", `The ${request} succeeds, but its response is lost`),
      plan("server-error", `The ${request} fails with 500`),
      // A client library either retries a 429, or returns it as it does a 500. Long-running requests are never throttled.
      ...(isExec ? [] : [plan("throttle", `The ${request} is throttled with 429`, `throttle ${verb} ${subresource}`)]),
      ...(write.isConditional ? [plan("conflict", `Another client writes first, so the ${request} fails with 409`)] : []),
      ...(hasLeaderElection && !isExec
        ? [
            plan(
              "two-leaders",
              `The leader stalls in its ${request}, and resumes after another replica has taken over`,
              // The server rejects a late conditional write, or a second object of one name, whatever it contains.
              write.isConditional || (verb === "create" && !isRisky) ? `two-leaders ${originals.get(step)} ${verb}` : undefined,
            ),
          ]
        : []),
    ];
  });
}

const eventsBetween = ({ events }: Trace, after: number, until: number): Trace["events"] =>
  events.filter(({ revision }) => revision > after && revision <= until).sort((a, b) => a.revision - b.revision);

function planStaleRestarts(trace: Trace, stage: Stage, names: Names): Candidate[] {
  const { step } = stage;
  const { writes, stages, staleReadable } = trace;
  const later = stages.filter((other) => other.step > step);
  // What a step changes first is what the user edits.
  const edited = stages.map(({ revisionBefore, revisionAfter }) => eventsBetween(trace, revisionBefore, revisionAfter)[0]?.resource);
  const moments = writes.flatMap((write, index) => {
    const isDeletion = write.verb.startsWith("delete");
    if (write.step !== step || !(isDeletion || writes[index - 1]?.step !== step)) return [];
    const text = `its ${describeWrite(write, names)} in step ${step + 1}`;
    return [{ write: writeID(write, writes.slice(0, index), names), revision: write.revisionBefore, text, isDeletion }];
  });
  const start = { write: undefined, revision: stage.revisionBefore, text: `step ${step + 1}`, isDeletion: false };
  return [start, ...moments].flatMap(({ write, revision, text, isDeletion }) =>
    [...new Set([stage, later[0] ?? stage, later.at(-1) ?? stage])].flatMap((last) => {
      const unseen = eventsBetween(trace, revision, last.revisionAfter).filter(({ resource }) => staleReadable.includes(resource));
      const resources = [...new Set(unseen.map(({ resource }) => resource))];
      return [...resources, ...(resources.length > 1 ? [undefined] : [])].flatMap((resource) => {
        const isEdited = resource === undefined || edited.includes(resource);
        // The edited resource drives every decision. Another one matters while the step that changed it is the latest.
        if (resource === undefined ? !isDeletion && last !== stage : !isEdited && last !== stage) return [];
        return candidate("stale-restart", `${write ?? step + 1}:${resource ?? "all"}:${last.step + 1}`, {
          step,
          lastStep: last.step,
          write,
          resource,
          description: `After step ${last.step + 1}, the operator restarts and sees ${resource ?? "all resources"} as they were before ${text}`,
          equivalence: `stale ${resource} ${last.step} ${unseen.find((event) => (resource ?? event.resource) === event.resource)?.revision}`,
          weight: (isEdited ? 1.5 : 0.5) * (isDeletion ? 2 : 1) * (step === 0 ? 0.5 : 1),
        });
      });
    }),
  );
}

function planWatches(trace: Trace, { step, revisionBefore, revisionAfter }: Stage, names: Names, original = step): Candidate[] {
  if (revisionBefore === revisionAfter) return [];
  const next = trace.stages.find((other) => other.step > step && other.revisionAfter > other.revisionBefore);
  const outages = [step, ...(next === undefined ? [] : [next.step])].flatMap((lastStep) => {
    const place = lastStep === step ? `${step + 1}` : `${step + 1}-${lastStep + 1}`;
    const missed = `The operator misses the events of ${lastStep === step ? "step" : "steps"} ${place.replace("-", " to ")}`;
    const draft = { step, lastStep, weight: lastStep === step ? 1 : 2 };
    const expired = candidate("expired-watch", place, { ...draft, description: `${missed}, and its watches expire with 410` });
    return [
      candidate("missed-states", place, { ...draft, description: `${missed}, and restarts` }),
      ...(trace.events.length > 0 ? [expired] : []),
    ];
  });
  // Holding a watch before the operator's first write would only delay the step.
  const events = eventsBetween(trace, trace.writes.find((write) => write.step === step)?.revisionBefore ?? revisionAfter, revisionAfter);
  const single = [...new Set(events.map(({ resource }) => resource))].flatMap((resource) => {
    const changed = events.filter((event) => event.resource === resource).map(({ name }) => name);
    const place = `${step + 1}:${resource}`;
    const draft = { step, lastStep: step, resource, weight: 1, equivalence: `lag ${original} ${resource}` };
    // The next step causes a reconcile that does not see these objects, and no name keeps it from creating them again.
    const longer = next !== undefined && changed.some((name) => canonicalName(name, names) !== name) ? [next.step] : [];
    return [
      ...longer.map((lastStep) =>
        candidate("lagging-watch", `${place}:${lastStep + 1}`, {
          step,
          lastStep,
          resource,
          weight: 1,
          description: `The watch of ${resource} lags behind until after step ${lastStep + 1}`,
        }),
      ),
      candidate("lagging-watch", place, { ...draft, description: `The watch of ${resource} lags behind` }),
      candidate("expired-watch", place, {
        ...draft,
        description: `The watch of ${resource} stalls, and expires with 410`,
        // If no object changes twice, a new list shows what the late events would.
        equivalence: new Set(changed).size === changed.length ? draft.equivalence : `expiry ${original} ${resource}`,
      }),
    ];
  });
  return [...outages, ...single];
}

export function derivePlans(trace: Trace, names: Names, steps: Steps): Candidate[] {
  const originals = findOriginals(trace, names, steps);
  return [
    ...planWrites(trace, names, steps),
    ...trace.stages.flatMap((stage) => [
      ...planStaleRestarts(trace, stage, names),
      ...planWatches(trace, stage, names, originals.get(stage.step)),
    ]),
  ].map((plan) => ({ ...plan, endsEarly: !seesSideEffects(steps) }));
}

/** Each plan lowers the score of the next one of its kind, so that a small budget tries every kind. */
const sameKindDecay = 0.9;

/** One plan of each equivalence class, the most promising first. */
export function selectPlans(candidates: readonly Candidate[]): Candidate[] {
  const byScore = (a: Candidate, b: Candidate): number => b.score - a.score;
  const classes = new Map<string, Candidate>();
  const counts = new Map<FaultKind, number>();
  for (const plan of candidates.toSorted(byScore)) {
    if (classes.has(plan.equivalence)) continue;
    const count = counts.get(plan.kind) ?? 0;
    counts.set(plan.kind, count + 1);
    const endsEarly =
      plan.endsEarly === true && [...classes.values()].some(({ kind, lastStep }) => kind === plan.kind && lastStep === plan.lastStep);
    classes.set(plan.equivalence, { ...plan, endsEarly, score: plan.score * sameKindDecay ** count });
  }
  return [...classes.values()].sort(byScore);
}
