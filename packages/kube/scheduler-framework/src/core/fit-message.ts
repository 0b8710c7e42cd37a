// Why a pod has no node, in the words that people search for. Pure.
import type { Rejection } from "./framework.js";

/** `remarks`: why neither deallocating claims nor preemption helped. */
export function formatFitMessage(nodeCount: number, rejections: ReadonlyMap<string, Rejection>, remarks: readonly string[]): string {
  if (nodeCount === 0) return "no nodes available to schedule pods";
  const podWide = [...rejections.values()].find((rejection) => rejection.isPodWide === true);
  const counts = podWide?.reasons.join(", ") ?? formatCounts([...rejections.values()].flatMap((rejection) => rejection.reasons));
  return `0/${nodeCount} nodes are available: ${counts}. ${remarks.join(", ")}`.trimEnd();
}

/** Why preemption did not help, counted the same way. */
export function formatPreemptionMessage(nodeCount: number, reasons: readonly string[]): string {
  return `0/${nodeCount} nodes are available: ${formatCounts(reasons)}.`;
}

/** "2 Insufficient cpu, 1 Too many pods", sorted as text. */
function formatCounts(reasons: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const reason of reasons) counts.set(reason, (counts.get(reason) ?? 0) + 1);
  return [...counts]
    .map(([reason, count]) => `${count} ${reason}`)
    .sort()
    .join(", ");
}
