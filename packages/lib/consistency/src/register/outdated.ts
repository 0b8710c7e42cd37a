// Finds, without a search, the results that no order of operations can explain: a value that nobody wrote, or one that had been replaced.
import { countBefore, groupBy } from "@lenj/base";
import type { Anomaly } from "../finding.js";
import { formatOperation } from "../history.js";
import { type Access, empty, isAcknowledged, none } from "./access.js";

const valueAfter = ({ needs, writes }: Access): number => (writes === none ? needs : writes);

export function findOutdated(accesses: readonly Access[]): Anomaly[] {
  const byEnd = accesses.filter(isAcknowledged).sort((a, b) => a.end - b.end);
  const writers = new Map([...groupBy(accesses, ({ writes }) => writes)].map(([value, all]) => [value, { all, ends: latest(all) }]));
  /** Operations with a possible result, each of which started and ended after the one before it. */
  const newest: Access[] = [];
  /** Likewise of the writes. A read that overlapped a write may be newer, and still have the older value. */
  const newestWrites: Access[] = [];
  const lastNeeded = new Map(byEnd.map(({ needs, end }) => [needs, end]));
  const lastWriteEnd = accesses.reduce((last, { writes, operation }) => (writes === none ? last : Math.max(last, operation.completed)), 0);
  const lost = new Set<Access>();
  const check = ({ operation, needs, writes, start, end }: Access): Anomaly[] => {
    if (needs === none) return [];
    const { all = [], ends = [] } = writers.get(needs) ?? {};
    const source = ends[countBefore(all, (writer) => writer.start < end) - 1];
    if (source === undefined && needs !== empty) {
      const text = `${formatOperation(operation)} found a value that was never written or whose write failed`;
      return [{ kind: "unexpected value", text, operation, witnesses: [] }];
    }
    const newer = [newest, newestWrites]
      .flatMap((list) => list[countBefore(list, (other) => other.end < start) - 1] ?? [])
      .find((other) => valueAfter(other) !== needs && other.start >= (source?.end ?? 0));
    if (newer === undefined) return [];
    const text = `${formatOperation(operation)} succeeded after ${formatOperation(newer.operation)} had completed`;
    const origin = source === undefined ? [] : [source.operation];
    // A write is lost if its value never shows again although nothing replaced it, or if a compare-and-swap built on the older value.
    const isLost = newer.writes !== none && (writes !== none || (lastWriteEnd < start && (lastNeeded.get(newer.writes) ?? 0) < start));
    if (!isLost || lost.has(newer)) return [{ kind: "stale read", text, operation, witnesses: [...origin, newer.operation] }];
    lost.add(newer);
    return [{ kind: "lost write", text, operation: newer.operation, witnesses: [...origin, operation] }];
  };
  return byEnd.flatMap((access) => {
    const anomalies = check(access);
    if ((anomalies.length === 0 || access.writes !== none) && access.start > (newest.at(-1)?.start ?? 0)) newest.push(access);
    if (access.writes !== none && access.start > (newestWrites.at(-1)?.start ?? 0)) newestWrites.push(access);
    return anomalies;
  });
}

/** For each prefix of the list, the access that ends last. */
function latest(accesses: readonly Access[]): Access[] {
  let best: Access | undefined;
  return accesses.map((access) => {
    if (best === undefined || access.end > best.end) best = access;
    return best;
  });
}
