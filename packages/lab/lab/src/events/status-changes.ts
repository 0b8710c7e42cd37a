// What changed in a lab between two looks at it, in words. Pure.
import type { LabStatus } from "../api/control.js";

export interface Change {
  readonly subject: string;
  readonly text: string;
}

export function changesBetween(before: LabStatus, after: LabStatus): Change[] {
  const changes: Change[] = [];
  const processes = new Map(before.processes.map((process) => [process.name, process]));
  for (const { name, store } of after.processes) {
    const earlier = processes.get(name)?.store;
    if (store === undefined) continue;
    if (store.role === "leader" && (earlier?.role !== "leader" || earlier.term !== store.term))
      changes.push({ subject: name, text: `is the store leader in term ${store.term}` });
    if (earlier?.hasLeader === true && !store.hasLeader) changes.push({ subject: name, text: "lost contact with the leader" });
  }
  if (before.apiAnswers !== after.apiAnswers)
    changes.push({ subject: "api", text: after.apiAnswers ? "is responding again" : "stopped responding" });
  if (!before.apiAnswers || !after.apiAnswers) return changes;
  const nodes = new Map(before.nodes.map((node) => [node.name, node]));
  for (const { name, ready } of after.nodes) {
    const earlier = nodes.get(name)?.ready;
    if (earlier !== undefined && earlier !== ready) changes.push({ subject: name, text: ready ? "is Ready" : "is not Ready any more" });
  }
  return changes;
}
