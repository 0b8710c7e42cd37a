// The plans in which the operator's caches are stale, late or incomplete. plans.ts has the rules that they follow.
import { canonicalName, type Names } from "./names.js";
import { type Candidate, candidate, describeWrite, writeID } from "./plan.js";
import type { Stage, Trace } from "./trace.js";

const eventsBetween = ({ events }: Trace, after: number, until: number): Trace["events"] =>
  events.filter(({ revision }) => revision > after && revision <= until).sort((a, b) => a.revision - b.revision);

const resourcesOf = (events: Trace["events"]): string[] => [...new Set(events.map(({ resource }) => resource))];
const targetsOf = (resources: readonly string[], ...verbs: string[]): string[] =>
  resources.flatMap((resource) => verbs.map((verb) => `${verb} ${resource}`));

export function planStaleRestarts(trace: Trace, stage: Stage, names: Names): Candidate[] {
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
      const resources = resourcesOf(unseen);
      return [...resources, ...(resources.length > 1 ? [undefined] : [])].flatMap((resource) => {
        const isEdited = resource === undefined || edited.includes(resource);
        // The edited resource drives every decision. Another one matters while the step that changed it is the latest, or if its
        // change may have caused the deletion.
        const causes = isDeletion ? resourcesOf(eventsBetween(trace, stage.revisionBefore, revision)) : [];
        if (last !== stage && (resource === undefined ? !isDeletion : !isEdited && !causes.includes(resource))) return [];
        return candidate("stale-restart", `${write ?? step + 1}:${resource ?? "all"}:${last.step + 1}`, {
          step,
          lastStep: last.step,
          write,
          resource,
          targets: targetsOf(resource === undefined ? resources : [resource], "list", "watch"),
          description: `After step ${last.step + 1}, the operator restarts and sees ${resource ?? "all resources"} as they were before ${text}`,
          equivalence: `stale ${resource} ${last.step} ${unseen.find((event) => (resource ?? event.resource) === event.resource)?.revision}`,
          weight: (isEdited ? 1.5 : 0.5) * (isDeletion ? 2 : 1) * (step === 0 ? 0.5 : 1),
        });
      });
    }),
  );
}

/** The events of a stage before the operator's first write, which the user caused, and those from then on. */
function splitEvents(trace: Trace, { step, revisionBefore, revisionAfter }: Stage): Record<"early" | "late", Trace["events"]> {
  const first = trace.writes.find((write) => write.step === step)?.revisionBefore ?? revisionAfter;
  return { early: eventsBetween(trace, revisionBefore, first), late: eventsBetween(trace, first, revisionAfter) };
}

function planOutages(trace: Trace, { step, revisionBefore, revisionAfter }: Stage, next: Stage | undefined): Candidate[] {
  const targets = targetsOf(resourcesOf(eventsBetween(trace, revisionBefore, revisionAfter)), "watch");
  return [step, ...(next === undefined ? [] : [next.step])].flatMap((lastStep) => {
    const place = lastStep === step ? `${step + 1}` : `${step + 1}-${lastStep + 1}`;
    const missed = `The operator misses the events of ${lastStep === step ? "step" : "steps"} ${place.replace("-", " to ")}`;
    const draft = { step, lastStep, targets, weight: lastStep === step ? 1 : 2 };
    const expired = candidate("expired-watch", place, { ...draft, description: `${missed}, and its watches expire with 410` });
    return [
      candidate("missed-states", place, { ...draft, description: `${missed}, and restarts` }),
      ...(trace.events.length > 0 ? [expired] : []),
    ];
  });
}

/** A lag lasts for at most this many further steps. */
const laggedStepsMax = 2;

export function planWatches(trace: Trace, stage: Stage, names: Names, original: number = stage.step): Candidate[] {
  const { step } = stage;
  if (stage.revisionBefore === stage.revisionAfter) return [];
  const later = trace.stages.filter((other) => other.step > step && other.revisionAfter > other.revisionBefore).slice(0, laggedStepsMax);
  const { early, late } = splitEvents(trace, stage);
  // Unless another watch starts a reconcile meanwhile, a lag only delays the step.
  const causesReconcile = (other: Stage, resource: string): boolean =>
    splitEvents(trace, other).early.some((event) => event.resource !== resource);
  const lag = (resource: string, last: Stage, isEarly: boolean, weight: number): Candidate => {
    const place = [step + 1, resource, ...(last === stage ? [] : [last.step + 1]), ...(isEarly ? ["early"] : [])].join(":");
    const span = `${isEarly ? ` from the start of step ${step + 1}` : ""}${last === stage ? "" : ` until after step ${last.step + 1}`}`;
    const equivalence = last === stage && !isEarly ? `lag ${original} ${resource}` : undefined;
    const draft = { step, lastStep: last.step, resource, targets: [`watch ${resource}`], isEarly, equivalence, weight };
    return candidate("lagging-watch", place, { ...draft, description: `The watch of ${resource} lags behind${span}` });
  };
  const ofUser = resourcesOf(early).flatMap((resource) =>
    [stage, ...later].filter((last) => causesReconcile(last, resource)).map((last) => lag(resource, last, true, 1.5)),
  );
  const ofOperator = resourcesOf(late).flatMap((resource) => {
    const changed = late.filter((event) => event.resource === resource).map(({ name }) => name);
    // No name keeps the next reconcile from creating these objects again.
    const hasRandomName = changed.some((name) => canonicalName(name, names) !== name);
    const longer = later.slice(0, 1).filter((last) => hasRandomName || causesReconcile(last, resource));
    const single = lag(resource, stage, false, 1);
    const expired = candidate("expired-watch", `${step + 1}:${resource}`, {
      step,
      lastStep: step,
      resource,
      targets: single.targets,
      weight: 1,
      description: `The watch of ${resource} stalls, and expires with 410`,
      // If no object changes twice, a new list shows what the late events would.
      equivalence: new Set(changed).size === changed.length ? single.equivalence : `expiry ${original} ${resource}`,
    });
    return [...longer.map((last) => lag(resource, last, false, hasRandomName ? 1 : 0.6)), single, expired];
  });
  return [...planOutages(trace, stage, later[0]), ...ofUser, ...ofOperator];
}
