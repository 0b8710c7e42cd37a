// The life cycle of a chaos resource, and its status in Chaos Mesh's form. Pure.

import { formatTime } from "@lenj/apimachinery";
import type { KubeObject, Namespaced } from "@lenj/client";
import type { FaultCaveats } from "@lenj/faults";
import type { Experiment, Target } from "./experiment.js";
import { isPaused } from "./kinds.js";

/** Older ones are dropped. */
const recordEventsMax = 20;

export type Operation = "Apply" | "Recover";

export interface ChaosRecord extends Target, FaultCaveats {
  readonly phase: "Injected" | "Not Injected";
  readonly injectedCount: number;
  readonly recoveredCount: number;
  /** Lenj's addition: the packets, requests, lookups or calls that its latest injection has affected. */
  readonly hits?: number;
  readonly events?: readonly { type: "Succeeded" | "Failed"; operation: Operation; message?: string; timestamp: string }[];
}

export interface ChaosStatus {
  readonly conditions: readonly { readonly type: string; readonly status: string }[];
  readonly experiment?: { readonly desiredPhase: "Run" | "Stop"; readonly containerRecords?: readonly ChaosRecord[] };
}

export type ChaosObject = Namespaced<KubeObject> & { readonly spec?: unknown; readonly status?: ChaosStatus };

/** The reasons of Chaos Mesh's events, with their messages. Only Started means that the faults should be in effect. */
export const stages = {
  Started: "The experiment is running",
  Paused: "The experiment is paused",
  TimeUp: "The duration is over",
  Deleted: "The experiment is being deleted",
} as const;
export type Stage = keyof typeof stages;

/** The duration counts from the creation, and continues during a pause. */
export const remainingMs = ({ metadata }: ChaosObject, { durationMs = Number.POSITIVE_INFINITY }: Experiment, nowMs: number): number =>
  Date.parse(metadata.creationTimestamp ?? "") + durationMs - nowMs;

export function stageOf(object: ChaosObject, experiment: Experiment, nowMs: number): Stage {
  if (object.metadata.deletionTimestamp !== undefined) return "Deleted";
  // Resuming must not repeat a kill.
  if (experiment.isOneShot) return "Started";
  if (remainingMs(object, experiment, nowMs) <= 0) return "TimeUp";
  return isPaused(object) ? "Paused" : "Started";
}

/** A kill that failed counts too: its pod may be gone for good, which must not block a Schedule. */
export function isFinished(object: ChaosObject, experiment: Experiment, nowMs: number): boolean {
  const { desiredPhase, containerRecords: records = [] } = object.status?.experiment ?? {};
  if (experiment.isOneShot) return records.length > 0 && records.every(({ events }) => events !== undefined);
  return desiredPhase === "Stop" && remainingMs(object, experiment, nowMs) <= 0 && records.every(({ phase }) => phase !== "Injected");
}

export const newRecord = (target: Target): ChaosRecord => ({ ...target, phase: "Not Injected", injectedCount: 0, recoveredCount: 0 });

/** A repeated failure changes nothing, so that it triggers no further reconcile. */
export function withOutcome(record: ChaosRecord, operation: Operation, failure: string | undefined, nowMs: number): ChaosRecord {
  const earlier = record.events?.slice(1 - recordEventsMax) ?? [];
  const event = { operation, timestamp: formatTime(nowMs) };
  if (failure !== undefined) {
    const isRepeated = earlier.at(-1)?.type === "Failed" && earlier.at(-1)?.operation === operation;
    return isRepeated ? record : { ...record, events: [...earlier, { ...event, type: "Failed", message: failure }] };
  }
  const events = [...earlier, { ...event, type: "Succeeded" as const }];
  return operation === "Apply"
    ? { ...record, events, phase: "Injected", injectedCount: record.injectedCount + 1 }
    : { ...record, events, phase: "Not Injected", recoveredCount: record.recoveredCount + 1 };
}

/** The lab has ended the record's faults, although they were meant to last. */
export const withEarlyEnd = (record: ChaosRecord, reason: string, endedAtMs: number): ChaosRecord => {
  const recovered = withOutcome(record, "Recover", undefined, endedAtMs);
  return {
    ...recovered,
    events: recovered.events?.map((event, at, all) => (at === all.length - 1 ? { ...event, message: reason } : event)) ?? [],
  };
};

export function statusOf(object: ChaosObject, stage: Stage, records: readonly ChaosRecord[]): ChaosStatus {
  const isSelected = records.length > 0;
  const conditions = {
    Selected: isSelected,
    AllInjected: isSelected && records.every(({ phase }) => phase === "Injected"),
    AllRecovered: isSelected && records.every(({ phase }) => phase !== "Injected"),
    Paused: isPaused(object),
  };
  return {
    conditions: Object.entries(conditions).map(([type, isTrue]) => ({ type, status: isTrue ? "True" : "False" })),
    experiment: { desiredPhase: stage === "Started" ? "Run" : "Stop", ...(isSelected && { containerRecords: records }) },
  };
}
