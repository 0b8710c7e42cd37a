// Checks a set that only grows. It is linearizable exactly if its reads are ordered by inclusion, and no read misses an element that
// was certainly present before the read took effect. So no search is needed.
import { countBefore, groupBy } from "@lenj/base";
import { type Anomaly, checkFinalRead, type Findings, isCompletedRead } from "./finding.js";
import { formatOperation, formatValue, identityOf, type Operation } from "./history.js";

const elementsOf = ({ value }: Operation): Set<string> => new Set((value as unknown[]).map(identityOf));

export function checkSet(operations: readonly Operation[]): Findings {
  const reads = operations.filter(isCompletedRead);
  const adds = groupBy(
    operations.filter(({ f, outcome }) => f === "add" && outcome !== "fail"),
    ({ value }) => identityOf(value),
  );
  const lost = findLost(adds, reads.at(-1));
  const anomalies = [...lost.values()];
  const known = firstSightings(operations).filter(([element]) => adds.has(element) && !lost.has(element));
  const reported = new Set<string>();
  for (const read of reads) {
    const elements = elementsOf(read);
    let earliest = read.invoked;
    for (const element of elements) {
      const added = adds.get(element)?.[0]?.invoked ?? Number.POSITIVE_INFINITY;
      if (added < read.completed) earliest = Math.max(earliest, added);
      else if (!reported.has(element)) {
        reported.add(element);
        const text = `a read returned ${formatValue(JSON.parse(element))}, which was ${adds.has(element) ? "added only later" : "never added or whose add failed"}`;
        anomalies.push({ kind: "unexpected value", text, operation: read, witnesses: [] });
      }
    }
    const listed = read.value as unknown[];
    for (const [element, { length }] of listed.length > elements.size ? groupBy(listed, identityOf) : []) {
      if (length === 1 || length <= (adds.get(element)?.length ?? 0) || reported.has(element)) continue;
      reported.add(element);
      const text = `a read returned ${formatValue(JSON.parse(element))} ${length} times, which is more often than it was added`;
      anomalies.push({ kind: "unexpected value", text, operation: read, witnesses: [] });
    }
    const position = known.findIndex(([element]) => !elements.has(element));
    const [element, witness] = known[position] ?? [];
    if (element !== undefined && witness !== undefined && position < countBefore(known, ([, { completed }]) => completed < earliest)) {
      const later = witness.completed > read.invoked ? ", although it returned an element that was added later" : "";
      const text = `a read missed ${formatValue(JSON.parse(element))}${later || ` after ${formatOperation(witness)} had completed`}`;
      anomalies.push({ kind: "stale read", text, operation: read, witnesses: [witness] });
    }
  }
  return { anomalies: anomalies.length > 0 ? anomalies : findFork(reads), ...checkFinalRead(operations) };
}

function findLost(adds: ReadonlyMap<string, readonly Operation[]>, final: Operation | undefined): Map<string, Anomaly> {
  const lost = new Map<string, Anomaly>();
  if (final === undefined) return lost;
  const kept = elementsOf(final);
  for (const [element, attempts] of adds) {
    const operation = attempts.find(({ outcome, completed }) => outcome === "ok" && completed < final.invoked);
    if (operation === undefined || kept.has(element)) continue;
    const text = `${formatOperation(operation)} was acknowledged, and the last read misses it`;
    lost.set(element, { kind: "lost write", text, operation, witnesses: [final] });
  }
  return lost;
}

/** Each element with the first operation that completed with it, in that order. */
function firstSightings(operations: readonly Operation[]): [string, Operation][] {
  const first = new Map<string, Operation>();
  for (const operation of operations.filter(({ outcome }) => outcome === "ok").sort((a, b) => a.completed - b.completed))
    for (const element of operation.f === "add" ? [identityOf(operation.value)] : elementsOf(operation))
      if (!first.has(element)) first.set(element, operation);
  return [...first];
}

function findFork(reads: readonly Operation[]): Anomaly[] {
  const bySize = reads.map((read) => ({ read, size: elementsOf(read).size })).sort((a, b) => a.size - b.size);
  for (const [index, { read }] of bySize.entries()) {
    const smaller = bySize[index - 1]?.read;
    const elements = elementsOf(read);
    if (smaller !== undefined && [...elementsOf(smaller)].some((element) => !elements.has(element)))
      return [{ kind: "stale read", text: "each of two reads misses an element of the other", operation: read, witnesses: [smaller] }];
  }
  return [];
}
