// What a Schedule does next. Pure.
//
// S1. A run's name follows from its scheduled time, so a retry or a restart cannot create it twice.
// S2. Of the runs before the newest `historyLimit`, the finished ones are deleted. Without a limit, none is kept.
import { formatTime } from "@lenj/apimachinery";
import type { KubeObject, Namespaced } from "@lenj/client";
import type { Action, Plan } from "@lenj/controller-runtime";
import { formatProblem } from "./fields.js";
import { apiVersion, isPaused, pauseAnnotation, resourceOf, scheduleLabel, templateKeyOf } from "./kinds.js";
import { type Chaos, readChaos, type Schedule } from "./read.js";
import { scheduleTimes } from "./schedule-times.js";
import { type ChaosObject, isFinished } from "./status.js";

export type ScheduleObject = Namespaced<KubeObject> & {
  readonly spec: Readonly<Record<string, unknown>>;
  readonly status?: { readonly time?: string };
};
type Run = ChaosObject & { readonly kind: string };

export interface ObservedSchedule {
  readonly object: ScheduleObject;
  readonly runs: readonly Run[];
  readonly nowMs: number;
}

export function planSchedule({ object, runs: unsorted, nowMs }: ObservedSchedule): Plan {
  const { resource, problems } = readChaos({ ...object, apiVersion, kind: "Schedule" });
  if (problems !== undefined) return { events: [{ type: "Warning", reason: "Failed", message: problems.map(formatProblem).join("; ") }] };
  const schedule = resource as Schedule;
  const orderOf = ({ metadata }: Run): string => `${metadata.creationTimestamp} ${metadata.name}`;
  const runs = unsorted.toSorted((one, other) => (orderOf(one) < orderOf(other) ? -1 : 1));
  // The Schedule may have been edited since a run was created.
  const unfinished = runs.filter((run) => !isFinished(run, (readChaos(run).resource ?? schedule.chaos) as Chaos, nowMs));
  const { dueMs, nextMs } = scheduleTimes(schedule, Date.parse(object.status?.time ?? object.metadata.creationTimestamp ?? ""), nowMs);
  const due = dueMs === undefined || isPaused(object) ? undefined : runOf(object, schedule.chaos.kind, dueMs);
  const exists = runs.some(({ metadata }) => metadata.name === due?.metadata?.name);
  const blocker = due === undefined || exists || schedule.concurrencyPolicy === "Allow" ? undefined : unfinished[0];
  const starts = due !== undefined && !exists && blocker === undefined;
  const kept = runs.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  // Until the status has its time, the due run is the only record that it was created.
  const surplus = kept
    .slice(0, Math.max(0, kept.length - (schedule.historyLimit ?? 0)))
    .filter((run) => !unfinished.includes(run) && run.metadata.name !== due?.metadata?.name);
  return {
    actions: [
      ...(starts ? [creation(due)] : []),
      ...runs.filter((run) => isPaused(run) !== isPaused(object)).map((run) => pausing(run, isPaused(object))),
      ...surplus.map(
        (run): Action => ({ verb: "delete", resource: resourceOf(run.kind), object: run, because: "it exceeds historyLimit" }),
      ),
    ],
    events: blocker
      ? [{ type: "Warning", reason: "Forbid", message: `The next run waits until ${blocker.metadata.name} has finished` }]
      : [],
    status: (failure) => ({
      ...object.status,
      ...(dueMs !== undefined && (exists || (starts && failure?.action.verb !== "create")) && { time: formatTime(dueMs) }),
      active: runs.map(({ kind, metadata: { namespace, name, uid } }) => ({ apiVersion, kind, namespace, name, uid })),
    }),
    requeueAfterMs: nextMs === undefined ? undefined : nextMs - nowMs,
  };
}

function runOf({ metadata: { namespace, name, uid }, spec }: ScheduleObject, kind: string, dueMs: number): KubeObject & { spec: unknown } {
  const owner = { apiVersion, kind: "Schedule", name, uid, controller: true, blockOwnerDeletion: true };
  const suffix = (dueMs / 1_000).toString(36).slice(-5);
  const metadata = { namespace, name: `${name}-${suffix}`, labels: { [scheduleLabel]: name }, ownerReferences: [owner] };
  return { apiVersion, kind, metadata, spec: spec[templateKeyOf(kind)] };
}

const creation = (object: KubeObject): Action => ({
  verb: "create",
  resource: resourceOf(object.kind ?? ""),
  object,
  because: "a run is due",
  report: { done: { reason: "Spawned", text: `Created ${object.kind} ` }, failed: { reason: "Failed", text: "Cannot create a run: " } },
});

const pausing = (object: Run, isWanted: boolean): Action => ({
  verb: "patch",
  type: "merge",
  resource: resourceOf(object.kind),
  object,
  body: { metadata: { annotations: { [pauseAnnotation]: isWanted ? "true" : null } } },
  because: `its Schedule is ${isWanted ? "paused" : "not paused"}`,
});
