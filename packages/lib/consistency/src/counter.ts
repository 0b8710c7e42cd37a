// Checks a counter that only grows. Each add takes effect as late as possible, earliest deadline first, which keeps the counter at the
// lowest value that the history allows. This is exact for adds of 1. A larger add may take effect in parts, so its atomicity is not checked.
import { countBefore } from "@lenj/base";
import { type Anomaly, checkFinalRead, type Findings, isCompletedRead } from "./finding.js";
import type { Operation } from "./history.js";

export function checkCounter(operations: readonly Operation[]): Findings {
  const lost = findLost(operations);
  const anomalies = [...lost];
  const skipped = new Set(lost.map(({ operation }) => operation));
  /** Acknowledged adds in flight, by deadline. */
  const pending: { readonly deadline: number; left: number }[] = [];
  let lowest = 0;
  let highest = 0;
  let witnesses: Operation[] = [];
  for (const { line, operation } of eventsOf(operations)) {
    const value = Number(operation.value);
    const isStart = line === operation.invoked;
    const before = lowest;
    if (operation.f === "add" && isStart) {
      highest += value;
      const position = countBefore(pending, ({ deadline }) => deadline < operation.completed);
      if (operation.outcome === "ok") pending.splice(position, 0, { deadline: operation.completed, left: value });
    } else if (operation.f === "add") lowest += pending.shift()?.left ?? 0;
    else if (isStart && value < lowest && !skipped.has(operation))
      anomalies.push({
        kind: "stale read",
        text: `a read returned ${value} when the counter was at least ${lowest}`,
        operation,
        witnesses,
      });
    else if (!isStart && value > highest) {
      const text = `a read returned ${value} when at most ${highest} had been added`;
      anomalies.push({ kind: "unexpected value", text, operation, witnesses: [] });
    } else if (!isStart && value > lowest) {
      takeEarliest(pending, value - lowest);
      lowest = value;
    }
    if (lowest > before) witnesses = [operation];
  }
  return { anomalies, ...checkFinalRead(operations) };
}

/** What `pending` cannot supply comes from the adds with an unknown outcome, which have no deadline. */
function takeEarliest(pending: readonly { left: number }[], amount: number): void {
  let missing = amount;
  for (const add of pending) {
    const taken = Math.min(add.left, missing);
    add.left -= taken;
    missing -= taken;
  }
}

function eventsOf(operations: readonly Operation[]): { line: number; operation: Operation }[] {
  const linesOf = ({ f, outcome, invoked, completed }: Operation): number[] =>
    outcome === "ok" ? [invoked, completed] : outcome === "unknown" && f === "add" ? [invoked] : [];
  return operations.flatMap((operation) => linesOf(operation).map((line) => ({ line, operation }))).sort((a, b) => a.line - b.line);
}

function findLost(operations: readonly Operation[]): Anomaly[] {
  const final = operations.findLast(isCompletedRead);
  if (final === undefined) return [];
  const acknowledged = operations
    .filter(({ f, outcome, completed }) => f === "add" && outcome === "ok" && completed < final.invoked)
    .reduce((sum, { value }) => sum + Number(value), 0);
  const text = `the acknowledged adds sum to ${acknowledged}, and the last read returned ${final.value}`;
  return Number(final.value) < acknowledged ? [{ kind: "lost write", text, operation: final, witnesses: [] }] : [];
}
