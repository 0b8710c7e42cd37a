// Parses the reserved memory per NUMA node: "0:memory=1Gi;1:memory=512Mi". Pure.
// Source: pkg/util/flag (ReservedMemoryVar), pkg/kubelet/apis/config/validation, pkg/kubelet/cm/memorymanager/memory_manager.go.
import { formatBinary, parseAmount, wholeUnits } from "../../cgroups/core/amount.js";

export interface MemoryReservation {
  readonly node: number;
  /** By kind: memory, hugepages-2Mi. */
  readonly limits: readonly (readonly [kind: string, quantity: string])[];
}

/** Throws Error that names the part. */
export function parseReservedMemory(text: string): MemoryReservation[] {
  return text
    .split(";")
    .filter((part) => part !== "")
    .map((part) => {
      const [node = "", limits, ...more] = part.split(":");
      if (limits === undefined || more.length > 0)
        throw new Error(`the reserved memory has incorrect format, expected numaNodeID:type=quantity[,type=quantity...], got ${part}`);
      if (!/^\d+$/.test(node)) throw new Error(`failed to convert the NUMA node ID, expected integer, got ${node}`);
      return { node: Number(node), limits: limits.split(",").map(parseLimit) };
    });
}

function parseLimit(text: string): [kind: string, quantity: string] {
  const [kind = "", quantity, ...more] = text.split("=");
  if (quantity === undefined || more.length > 0)
    throw new Error(`the reserved limit has incorrect value, expected type=quantity, got ${text}`);
  if (kind !== "memory" && !kind.startsWith("hugepages-"))
    throw new Error(`memory type conversion error, unknown type: ${JSON.stringify(kind)}`);
  if (parseAmount(quantity) === undefined) throw new Error(`failed to parse the quantity: ${quantity}`);
  return [kind, quantity];
}

/** `reservedBytes`: what the node keeps from pods altogether, if that has to be the same. */
export function reservationProblems(reservations: readonly MemoryReservation[], reservedBytes: number | undefined): string[] {
  const problems: string[] = [];
  const seen = new Set<string>();
  const totals = new Map<string, number>([["memory", 0]]);
  for (const { node, limits } of reservations) {
    for (const [kind, quantity] of limits) {
      const where = `NUMA node ${node} and resource ${JSON.stringify(kind)}`;
      if (wholeUnits(quantity) === 0) problems.push(`reserved memory may not be zero for ${where}`);
      if (seen.has(`${node} ${kind}`)) problems.push(`the reserved memory has a duplicate value for ${where}`);
      seen.add(`${node} ${kind}`);
      totals.set(kind, (totals.get(kind) ?? 0) + wholeUnits(quantity));
    }
  }
  if (reservedBytes === undefined) return problems;
  for (const [kind, total] of totals) {
    const wanted = kind === "memory" ? reservedBytes : 0;
    if (total !== wanted)
      problems.push(
        `the total amount "${formatBinary(total)}" of type ${JSON.stringify(kind)} is not equal to the value "${formatBinary(wanted)}" determined by Node Allocatable feature`,
      );
  }
  return problems;
}
