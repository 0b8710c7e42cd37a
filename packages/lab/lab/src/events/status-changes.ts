// What changed in a lab between two looks at it, in words. Pure.
import type { LabStatus } from "../api/control.js";
import type { StoreStatus } from "../status/store-status.js";

export interface Change {
  readonly subject: string;
  readonly text: string;
}

export const apiChange = (responds: boolean): Change => ({ subject: "api", text: responds ? "is responding again" : "stopped responding" });

export const nodeChange = (subject: string, isReady: boolean): Change => ({
  subject,
  text: isReady ? "is Ready" : "is not Ready any more",
});

export function storeChanges(subject: string, before: StoreStatus | undefined, after: StoreStatus): Change[] {
  if (after.role === "leader" && (before?.role !== "leader" || before.term !== after.term))
    return [{ subject, text: `is the store leader in term ${after.term}` }];
  return before?.hasLeader === true && !after.hasLeader ? [{ subject, text: "lost contact with the leader" }] : [];
}

/** Whether a text is one of `nodeChange` or `storeChanges`. */
export const isReaction = (text: string): boolean => /^(is Ready$|is not Ready any more$|is the store leader|lost contact with)/.test(text);

export function changesBetween(before: LabStatus, after: LabStatus): Change[] {
  const stores = new Map(before.processes.map(({ name, store }) => [name, store]));
  const changes = after.processes.flatMap(({ name, store }) => (store === undefined ? [] : storeChanges(name, stores.get(name), store)));
  if (before.apiAnswers !== after.apiAnswers) changes.push(apiChange(after.apiAnswers));
  if (!before.apiAnswers || !after.apiAnswers) return changes;
  const nodes = new Map(before.nodes.map(({ name, ready }) => [name, ready]));
  return [...changes, ...after.nodes.flatMap(({ name, ready }) => (nodes.get(name) === !ready ? [nodeChange(name, ready)] : []))];
}
