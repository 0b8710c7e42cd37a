// Checks transactions on lists against an isolation level. An anomaly is named as in Adya's "Weak Consistency" (1999) and in Jepsen.
import { groupBy } from "@lenj/base";
import type { Anomaly, CycleKind, Findings } from "../finding.js";
import { formatValue, type Operation } from "../history.js";
import type { SearchLimits } from "../register/search.js";
import { Dependencies, type Dependency } from "./dependencies.js";
import { Graph } from "./graph.js";
import { type List, readLists } from "./lists.js";
import { type DependencyArc, orderUnread, snapshotArcs } from "./snapshots.js";

/** Each forbids what those before it forbid. */
export const isolationLevels = ["read-committed", "snapshot-isolation", "serializable", "strict-serializable"] as const;
export type Isolation = (typeof isolationLevels)[number];

const meanings: Readonly<Record<CycleKind, string>> = {
  G0: "writes are interleaved",
  G1c: "information flows in a circle",
  "G-single": "a transaction missed a write that precedes it",
  "G-nonadjacent": "transactions saw writes in different orders",
  "G2-item": "transactions missed each other's writes",
  "real-time cycle": "the order of the transactions contradicts the time",
};

export function checkTransactions(operations: readonly Operation[], isolation: Isolation, limits: SearchLimits): Findings {
  const forbids = (level: Isolation): boolean => isolationLevels.indexOf(isolation) >= isolationLevels.indexOf(level);
  const count = operations.length;
  const lists = readLists(operations);
  const dependencies = new Dependencies(lists);
  let anomalies = [...lists.anomalies];
  /** Only `kinds` count, because an earlier search has found any other. */
  const search = (arcs: readonly DependencyArc[], ...kinds: CycleKind[]): void => {
    const graph = new Graph(dependencies.size + count, arcs);
    const cycles = graph.tangles.map((tangle) => graph.findShortCycle(tangle.filter((node) => node < count).sort((a, b) => a - b)));
    anomalies = anomalies.concat(cycles.map((cycle) => anomalyOf(cycle, operations)).filter(({ kind }) => kinds.includes(kind)));
  };
  const arcsOf = (...types: Dependency["type"][]): DependencyArc[] =>
    dependencies.all
      .filter(({ type }) => types.includes(type))
      .map((dependency) => ({ from: dependency.from, to: dependency.to, isFree: dependency.from >= count, dependency }));

  search(arcsOf("ww"), "G0");
  search(arcsOf("ww", "wr"), "G1c");
  if (!forbids("snapshot-isolation")) return { anomalies };
  anomalies = anomalies.concat(lists.lists.flatMap((list) => findLostUpdates(list, operations)));
  const snapshots = snapshotArcs(dependencies, count);
  search(snapshots, "G-single", "G-nonadjacent");
  if (forbids("serializable")) search(arcsOf("ww", "wr", "rw"), "G2-item");
  if (forbids("strict-serializable")) {
    dependencies.addRealTime(operations, lists.isCommitted);
    search(arcsOf("ww", "wr", "rw", "rt"), "real-time cycle");
  }
  if (forbids("serializable") || anomalies.length > 0) return { anomalies };
  const result = orderUnread(dependencies, operations, snapshots, limits);
  if (result === "ordered") return { anomalies };
  if (result === "undecided")
    return { anomalies, inconclusive: "the order of the appends that nobody read is open; end by reading each key" };
  const [operation, ...witnesses] = result.transactions.map((one) => operations[one]) as [Operation, ...Operation[]];
  const text = `key ${formatValue(result.key)}: each order of the appends that nobody read has a cycle`;
  return { anomalies: [{ kind: "G-nonadjacent", text, operation, witnesses }] };
}

function findLostUpdates({ key, reads, appends, order }: List, operations: readonly Operation[]): Anomaly[] {
  if (order === undefined) return [];
  const writers = new Set(Array.from(appends.values(), ({ transaction }) => transaction));
  const updates = reads.filter(({ transaction, own }) => own === undefined && writers.has(transaction));
  return [...groupBy(updates, ({ foreign }) => foreign).values()].flatMap((same) => {
    const [operation, ...witnesses] = new Set(same.map(({ transaction }) => operations[transaction] as Operation));
    if (operation === undefined || witnesses.length === 0) return [];
    const text = `key ${formatValue(key)}: ${witnesses.length + 1} transactions read ${formatValue(same[0]?.elements)}, and each appended to it`;
    return { kind: "lost update" as const, text, operation, witnesses };
  });
}

function anomalyOf(arcs: readonly DependencyArc[], operations: readonly Operation[]): Anomaly & { readonly kind: CycleKind } {
  // The last arc of a path through junctions says all about it.
  const steps = arcs.flatMap(({ dependency }) => (dependency !== undefined && dependency.to < operations.length ? dependency : []));
  const cycle = steps.map((step, at) => ({
    operation: operations[(steps.at(at - 1) as Dependency).to] as Operation,
    type: step.type,
    text: describe(step),
  }));
  const kind = kindOf(steps.map(({ type }) => type));
  const [operation, ...witnesses] = cycle.map((step) => step.operation) as [Operation, ...Operation[]];
  return { kind, text: meanings[kind], operation, witnesses, cycle };
}

function kindOf(types: readonly Dependency["type"][]): CycleKind {
  if (types.includes("rt")) return "real-time cycle";
  const misses = types.filter((type) => type === "rw").length;
  if (misses === 0) return types.includes("wr") ? "G1c" : "G0";
  if (misses === 1) return "G-single";
  return types.some((type, at) => type === "rw" && types.at(at - 1) === "rw") ? "G2-item" : "G-nonadjacent";
}

function describe({ type, key, append }: Dependency): string {
  if (append === undefined) return "ended before the next began";
  const [element, list] = [formatValue(append.element), `key ${formatValue(key)}`];
  if (type === "wr") return `appended ${element} to ${list}, which the next read`;
  return type === "ww"
    ? `appended to ${list} before the next appended ${element}`
    : `read ${list} without ${element}, which the next appended`;
}
