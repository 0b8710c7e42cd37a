// The events for changes of a lab's processes, nodes, leaders and API. Pure.
import type { LabStatus } from "../api/control.js";
import type { EventCode, LabEvent, NewEvent } from "../api/lab-client.js";
import type { StoreStatus } from "../status/store-status.js";

/** An event about a process, without its name. */
export type ProcessEvent = Pick<NewEvent, "code" | "text">;

export const startEvent: ProcessEvent = { code: "process-started", text: "started" };

export const exitEvent = (exit: string, isAsked: boolean, restartInMs?: number): ProcessEvent => ({
  code: isAsked ? "process-stopped" : "process-exited",
  text: `ended (${exit}${isAsked ? ", as asked" : ""})${restartInMs === undefined ? "" : `; starts again in ${restartInMs} ms`}`,
});

export const apiChange = (responds: boolean): NewEvent =>
  responds
    ? { code: "api-up", subject: "api", text: "is responding again" }
    : { code: "api-down", subject: "api", text: "stopped responding" };

export const nodeChange = (subject: string, isReady: boolean): NewEvent =>
  isReady ? { code: "node-ready", subject, text: "is Ready" } : { code: "node-not-ready", subject, text: "is not Ready any more" };

export const leaseChange = (subject: string, holder: string): NewEvent => ({
  code: "lease-acquired",
  subject,
  text: `is led by ${holder}`,
});

export function storeChanges(subject: string, before: StoreStatus | undefined, after: StoreStatus): NewEvent[] {
  if (after.role === "leader" && (before?.role !== "leader" || before.term !== after.term))
    return [{ code: "store-leader-elected", subject, text: `is the store leader in term ${after.term}` }];
  return before?.hasLeader === true && !after.hasLeader
    ? [{ code: "store-leader-lost", subject, text: "lost contact with the leader" }]
    : [];
}

const reactions: readonly (EventCode | undefined)[] = ["node-ready", "node-not-ready", "store-leader-elected", "store-leader-lost"];

/** Whether an event is one of `nodeChange` or `storeChanges`. */
export const isReaction = ({ code }: LabEvent): boolean => reactions.includes(code);

export function changesBetween(before: LabStatus, after: LabStatus): NewEvent[] {
  const stores = new Map(before.processes.map(({ name, store }) => [name, store]));
  const changes = after.processes.flatMap(({ name, store }) => (store === undefined ? [] : storeChanges(name, stores.get(name), store)));
  if (before.apiAnswers !== after.apiAnswers) changes.push(apiChange(after.apiAnswers));
  if (!before.apiAnswers || !after.apiAnswers) return changes;
  const nodes = new Map(before.nodes.map(({ name, ready }) => [name, ready]));
  return [...changes, ...after.nodes.flatMap(({ name, ready }) => (nodes.get(name) === !ready ? [nodeChange(name, ready)] : []))];
}
