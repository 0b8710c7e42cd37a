// Summarizes one reconcile for its log line.
import { qualifiedResource } from "@lenj/client";
import type { ActionFailure, Plan } from "./plan.js";

/** A plan may have a reason for each of 500 pods; the rest is counted. */
const PARTS_MAX = 4;

interface Condition {
  readonly type?: string;
  readonly status?: string;
  readonly reason?: string;
}

interface Outcome {
  readonly plan: Plan;
  readonly failure: ActionFailure | undefined;
  readonly statusBefore: unknown;
  /** Undefined if unchanged. */
  readonly status: unknown;
}

/** Lists the failure, events, writes with their reasons, and changed conditions. Undefined if there are none. */
export function formatOutcome({ plan, failure, statusBefore, status }: Outcome): string | undefined {
  const before = conditionsOf(statusBefore);
  const isNew = (next: Condition): boolean =>
    !before.some(({ type, status: holds, reason }) => type === next.type && holds === next.status && reason === next.reason);
  const parts = new Set<string>();
  if (failure !== undefined)
    parts.add(`failed to ${failure.action.verb} ${qualifiedResource(failure.action.resource)}: ${failure.error.message}`);
  for (const { reason, message } of plan.events ?? []) parts.add(`${reason}: ${message}`);
  for (const { verb, resource, because } of plan.actions ?? []) parts.add(`${verb} ${qualifiedResource(resource)}: ${because}`);
  for (const { type, status: holds, reason } of conditionsOf(status).filter(isNew))
    parts.add(`${type} is ${holds}${reason ? ` (${reason})` : ""}`);
  if (parts.size === 0) return undefined;
  const more = parts.size > PARTS_MAX ? [`and ${parts.size - PARTS_MAX} more`] : [];
  return [...[...parts].slice(0, PARTS_MAX), ...more].join("; ");
}

/** The counters and phases that differ, such as "readyReplicas is 2". Other text could be confidential. */
export function formatStatusChange(before: unknown, after: object): string {
  const known = (before ?? {}) as Record<string, unknown>;
  const parts: string[] = [];
  for (const [field, value] of Object.entries(after))
    if ((typeof value === "number" || (field === "phase" && typeof value === "string")) && value !== (known[field] ?? 0))
      parts.push(`${field} is ${value}`);
  return parts.join(", ");
}

function conditionsOf(status: unknown): readonly Condition[] {
  return (status as { readonly conditions?: readonly Condition[] } | undefined)?.conditions ?? [];
}
