// Derives fault plans from a reference run, prunes equivalent ones and ranks the rest.
//
// A plan is only derived if a real cluster can produce its fault:
// P1. Only a read with resourceVersion=0 is served from the past, and only to a process that has seen nothing newer.
// P2. Only a write with a resourceVersion conflicts, and the object really changes first.
// P3. A watch is delayed or expires. Its events are never reordered, or dropped while it continues.
// P4. Two replicas run only if the operator uses leader election.
import type { Step } from "../check.js";
import type { FaultKind } from "../result.js";
import { canonicalName, type Names } from "./names.js";
import { findObstacle } from "./obstacles.js";
import { type Candidate, candidate, describeWrite, type faultScores, requestKind, writeID } from "./plan.js";
import { stateOf } from "./state.js";
import type { Trace, Write } from "./trace.js";
import { planStaleRestarts, planWatches } from "./watch-plans.js";

type Steps = readonly Pick<Step, "type">[];

/** More writes of the same change in one step come from a timer. */
const repeatsMax = 5;

/** For each stage, the first one that executes the same step from the same state. */
function findOriginals({ stages }: Trace, names: Names, steps: Steps): Map<number, number> {
  const fieldsBefore = (index: number): unknown =>
    Object.entries(stateOf(stages[index - 1] ?? { objects: [], deleted: [] }, names)).map(([subject, { count, fields }]) => [
      subject,
      count,
      fields,
    ]);
  const situations = stages.map(({ step }, index) => JSON.stringify([steps[step], fieldsBefore(index)]));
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
    const isSame = (other: Write): boolean =>
      other.step === step &&
      other.namespace === write.namespace &&
      other.fields === write.fields &&
      describeWrite(other, names) === request;
    if (writes.slice(0, index).filter(isSame).length >= repeatsMax) return [];
    const previous = writes[index - 1]?.step === step ? writes[index - 1] : undefined;
    // Neither a deletion nor the creation of a random name can simply be repeated.
    const isRisky = verb === "delete" || previous?.verb === "delete" || canonicalName(name, names) !== name;
    const weight = isRisky ? 2 : 1 / (1 + repeats / 2);
    const plan = (kind: keyof typeof faultScores, description: string, equivalence = `${kind} ${places[index]}`): Candidate =>
      candidate(kind, ids[index] ?? "", {
        step,
        lastStep: step,
        write: ids[index],
        targets: [requestKind(write)],
        description,
        equivalence,
        weight,
      });
    const followsDirectly = previous?.revisionAfter === write.revisionBefore && !seesSideEffects(steps);
    const isExec = subresource === "exec";
    const stall = `The leader stalls in its ${request}, and resumes after another replica has taken over`;
    // The server rejects a late conditional write, or a second object of one name, whatever it contains.
    const isFenced = write.isConditional || (verb === "create" && !isRisky);
    const deposed = plan("two-leaders", stall, isFenced ? `two-leaders ${originals.get(step)} ${verb}` : undefined);
    const exited = {
      ...deposed,
      id: `${deposed.id}:exit`,
      equivalence: `${deposed.equivalence} exit`,
      description: `${stall}, only to exit`,
      exitsAtOnce: true,
    };
    return [
      plan("crash-after", `The operator crashes after its ${request}`),
      plan("crash-before", `The operator crashes before its ${request}`, followsDirectly ? `crash-after ${places[index - 1]}` : undefined),
      plan("lost-response", `The ${request} succeeds, but its response is lost`),
      plan("server-error", `The ${request} fails with 500`),
      // Long-running requests are never throttled.
      ...(isExec ? [] : [plan("throttle", `The ${request} is throttled with 429`, `throttle ${write.isByClientGo ? "" : request}`)]),
      ...(write.isConditional ? [plan("conflict", `Another client writes first, so the ${request} fails with 409`)] : []),
      ...(hasLeaderElection && !isExec ? [deposed, ...(isFenced || verb === "delete" ? [] : [exited])] : []),
    ];
  });
}

/** A read fails when it is first made in a step, and when it first follows a write of its resource. */
function planReads(trace: Trace, names: Names, steps: Steps): Candidate[] {
  const { reads, writes } = trace;
  const originals = findOriginals(trace, names, steps);
  const seen = new Set<string>();
  return reads.flatMap((read, index) => {
    const { step, resource, writeCount } = read;
    const request = describeWrite(read, names);
    const isAfterWrite = writes.slice(0, writeCount).some((write) => write.step === step && write.resource === resource);
    const place = `${request} ${isAfterWrite}`;
    if (seen.has(`${step} ${place}`)) return [];
    seen.add(`${step} ${place}`);
    const id = writeID(read, reads.slice(0, index), names);
    const description = `The ${request} fails with 500`;
    const equivalence = `read ${seesSideEffects(steps) ? step : originals.get(step)} ${place}`;
    return candidate("server-error", id, {
      step,
      lastStep: step,
      read: id,
      targets: [requestKind(read)],
      description,
      equivalence,
      weight: 0.8,
    });
  });
}

export function derivePlans(trace: Trace, names: Names, steps: Steps): Candidate[] {
  const originals = findOriginals(trace, names, steps);
  return [
    ...planWrites(trace, names, steps),
    ...planReads(trace, names, steps),
    ...trace.stages.flatMap((stage) => [
      ...planStaleRestarts(trace, stage, names),
      ...planWatches(trace, stage, names, originals.get(stage.step)),
    ]),
  ].map((plan) => ({
    ...plan,
    endsEarly: !seesSideEffects(steps),
    obstacle: findObstacle(plan, trace),
  }));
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
      plan.endsEarly === true &&
      [...classes.values()].some(({ kind, lastStep, obstacle }) => !obstacle && kind === plan.kind && lastStep === plan.lastStep);
    classes.set(plan.equivalence, { ...plan, endsEarly, score: plan.score * sameKindDecay ** count });
  }
  return [...classes.values()].sort(byScore);
}
