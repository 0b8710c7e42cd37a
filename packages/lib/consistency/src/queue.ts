// Checks that a queue delivers what was put into it, and only that, once. The order of the deliveries is free.
import { groupBy, plural } from "@lenj/base";
import { type Anomaly, type Findings, isCompletedRead } from "./finding.js";
import { formatOperation, formatValue, identityOf, type Operation } from "./history.js";

export function checkQueue(operations: readonly Operation[]): Findings {
  const byValue = (some: readonly Operation[]): Map<string, Operation[]> => groupBy(some, ({ value }) => identityOf(value));
  const dequeues = operations.filter(isCompletedRead);
  const enqueues = byValue(operations.filter(({ f, outcome }) => f === "enqueue" && outcome !== "fail"));
  const deliveries = byValue(dequeues.filter(({ value }) => value !== null).sort((a, b) => a.completed - b.completed));
  const anomalies = [...deliveries].flatMap(([value, some]) => findExcess(some, enqueues.get(value) ?? []));

  const missing = [...enqueues].flatMap(([value, some]) =>
    some.filter(({ outcome }) => outcome === "ok").slice(deliveries.get(value)?.length ?? 0),
  );
  const empty = dequeues.findLast(({ value }) => value === null);
  const lost = missing.filter(({ completed }) => completed < (empty?.invoked ?? 0));
  const waiting = missing.length - lost.length;
  const losses = empty === undefined ? [] : describeLost(lost, empty, operations);
  const inconclusive =
    waiting > 0
      ? `${plural(waiting, "element")} may still be queued; end by dequeuing until the result is null`
      : lost.length > 0 &&
        losses.length === 0 &&
        `${plural(lost.length, "element")} never arrived, but unknown dequeues may have taken as many`;
  return { anomalies: [...anomalies, ...losses], ...(inconclusive && { inconclusive }) };
}

/** The nth delivery of a value needs n attempts to enqueue it. */
function findExcess(deliveries: readonly Operation[], attempts: readonly Operation[]): Anomaly[] {
  const at = deliveries.findIndex(({ completed }, count) => (attempts[count]?.invoked ?? completed) >= completed);
  const operation = deliveries[at];
  if (operation === undefined) return [];
  const shown = formatValue(operation.value);
  if (at > 0) return [{ kind: "repeated dequeue", text: `${shown} was delivered again`, operation, witnesses: deliveries.slice(0, at) }];
  const why = attempts.length > 0 ? "enqueued only later" : "never enqueued or whose enqueue failed";
  return [{ kind: "unexpected value", text: `a dequeue returned ${shown}, which was ${why}`, operation, witnesses: [] }];
}

/** Each dequeue with an unknown outcome may have taken one element, so with any of them only a number is certain. */
function describeLost(lost: readonly Operation[], empty: Operation, operations: readonly Operation[]): Anomaly[] {
  const unknown = operations.filter(({ f, outcome, invoked }) => f === "dequeue" && outcome === "unknown" && invoked < empty.completed);
  if (unknown.length === 0)
    return lost.map((operation) => {
      const text = `${formatOperation(operation)} was acknowledged, and the queue ran empty without it`;
      return { kind: "lost write", text, operation, witnesses: [empty] };
    });
  const text = `the queue ran empty without ${lost.length} acknowledged elements, of which unknown dequeues explain ${unknown.length}`;
  return lost.length > unknown.length ? [{ kind: "lost write", text, operation: empty, witnesses: [] }] : [];
}
