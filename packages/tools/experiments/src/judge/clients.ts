// Judges the history that a client of the user's data store printed. Pure.

import { countBefore, defined, groupBy, plural } from "@lenj/base";
import {
  type Anomaly,
  checkConsistency,
  findDivergence,
  findLostAppends,
  formatOperation,
  formatValue,
  isRead,
  isWrite,
  type Model,
  type Operation,
  parseHistory,
  simplestOf,
} from "@lenj/consistency";
import type { Bounds } from "../experiment.js";
import { reasonsOf } from "../reasons.js";
import type { ClientRecord, ExperimentRecord, Series, Span } from "../record.js";
import { type Affected, affectedOfClient } from "../report/impacts.js";
import { isFailure } from "./calls.js";
import { abridge, type Check, contextCount, decide, type Finding, type OperationRow, seconds } from "./findings.js";
import { findPrimaries, type MemberFigures, measureMembers } from "./members.js";
import { callsOf, kindsOf, timeOf } from "./operations.js";
import { calmMs } from "./outages.js";
import { JudgedSeries, type RequestFigures, type Watch } from "./series.js";

const lostShownMax = 10;
const promises: Readonly<Partial<Record<Model, string>>> = { queue: "each element once", custom: "a readable history" };

export type KindFigures = Pick<RequestFigures, "name" | "requests" | "failed" | "longestOutageMs"> & { readonly lastError?: string };

export interface ClientFigures extends RequestFigures {
  readonly model: Model;
  /** For each kind of operation, named as in the history. */
  readonly kinds: readonly KindFigures[];
  /** Operations before the load began. They count only in the figures below. */
  readonly beforeLoad: number;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly conflicts: number;
  readonly reads: number;
  /** A read has succeeded after the load had stopped. */
  readonly isReadBack: boolean;
  /** What the model promises, "undecided", or the number of anomalies of each kind. */
  readonly consistency: string;
  /** Every acknowledged write that is known to be lost. A counter cannot tell which ones. */
  readonly lostWrites: readonly Pick<Operation, "key" | "value">[];
  /** From the acknowledgement of the first of them to that of the last. */
  readonly lossWindowMs: number;
  readonly members: readonly MemberFigures[];
  /** Absent unless the client has sessions with the members of a store that has one primary. */
  readonly twoPrimariesMs?: number;
  /** When another member was first seen as the primary or leader. Null: never. Absent if the store has no such role. */
  readonly successorMs?: number | null;
}

/** `bounds` apply to the operations that began while the load ran. Those after it only read the data back. */
export function judgeClient(
  client: ClientRecord,
  bounds: Bounds,
  watch: Watch,
  { endedMs, healedMs = Number.POSITIVE_INFINITY }: Partial<Pick<ExperimentRecord, "healedMs">> & Pick<ExperimentRecord, "endedMs">,
  isTimeUp: () => boolean,
): { checks: Check[]; figures: ClientFigures; affected: Affected[] } {
  const { name, model, isolation } = client;
  const promise = isolation ?? promises[model] ?? "linearizable";
  const subject = `client ${name}`;
  const history = parseHistory(client.lines, model);
  const { operations } = history;
  const lineAt = (atMs: number): number => countBefore(client.timesMs, (ms) => ms <= atMs);
  const { anomalies: seen, inconclusive } = checkConsistency(history, model, { isTimeUp, isolation });
  const anomalies = [
    ...seen,
    ...findDivergence(operations, model, { writtenBy: lineAt(endedMs), readAfter: lineAt(healedMs) }),
    // A level below strict-serializable allows a read to lag a little.
    ...findLostAppends(operations, { writtenBy: lineAt(watch.stoppedMs - calmMs), readAfter: lineAt(watch.stoppedMs) }),
  ];
  const writes = operations.filter(isWrite);
  const isPartial = model === "counter" && writes.some(({ value }) => Number(value) > 1);
  const ofChecker = model === "custom" && client.checked !== undefined && describeChecked(client.checked);
  const consistency = ofChecker || summarize(anomalies) || (inconclusive.length > 0 ? "undecided" : isPartial ? "no anomaly" : promise);
  const allowed = bounds.allowsStaleReads ? "stale read" : bounds.allowsRedelivery && "repeated dequeue";
  const forbidden = anomalies.filter(({ kind }) => kind !== allowed);
  const check = decide(
    { subject, name: "consistency", measured: consistency },
    {
      expected: allowed ? "no lost write" : promise,
      isMet: [forbidden.length === 0, inconclusive.length === 0],
      findings: () => [...groupBy(forbidden, ({ kind }) => kind).values()].map((some) => findingOf(some, operations, client)),
      reasons: () => reasonsOf("history-unchecked", inconclusive).map((one) => ({ ...one, text: `${subject}: ${one.text}` })),
    },
  );

  const during = ({ name, calls }: Series): Series => ({ name, calls: calls.filter(({ atMs }) => atMs >= 0 && atMs < watch.stoppedMs) });
  const judgePart = (part: Series): JudgedSeries[] =>
    [during(part)].flatMap((own) =>
      own.calls.length === 0 ? [] : new JudgedSeries(own, `${subject} (${own.name})`, `${own.name} operations of ${subject}`, watch),
    );
  const whole = new JudgedSeries(during({ name, calls: callsOf(client, operations) }), subject, `operations of ${subject}`, watch);
  // A store that serves reads and refuses writes is not available.
  const kinds = kindsOf(client, operations).flatMap(judgePart);
  const bounded = (kinds.length > 0 ? kinds : [whole]).flatMap((one) => [one.checkAvailability(bounds), one.checkOutage(bounds)]);
  const lost = lostOf(anomalies);
  const lostMs = lost.map(({ completed }) => timeOf(completed, client));
  const { overlaps, successorMs } = findPrimaries(operations, client);
  return {
    checks: [check, ...checkPrimaries(subject, overlaps), ...checkOwn(subject, client), ...bounded, ...whole.checkLatency(bounds)],
    affected: affectedOfClient(client, operations, lost, watch.stoppedMs),
    figures: {
      ...whole.figures,
      longestOutageMs: Math.max(0, ...kinds.map(({ figures }) => figures.longestOutageMs)),
      kinds: kinds.map(({ figures: { name, requests, failed, longestOutageMs }, observed }) => ({
        name,
        requests,
        failed,
        longestOutageMs,
        ...defined({ lastError: observed.findLast(isFailure)?.error }),
      })),
      beforeLoad: operations.filter(({ invoked }) => timeOf(invoked, client) < 0).length,
      model,
      acknowledged: writes.filter(({ outcome }) => outcome === "ok").length,
      unknown: writes.filter(({ outcome }) => outcome === "unknown").length,
      conflicts: operations.filter(({ isConflict }) => isConflict).length,
      reads: operations.filter((one) => one.outcome === "ok" && isRead(one)).length,
      isReadBack: operations.some((one) => one.outcome === "ok" && isRead(one) && !one.isMember && one.invoked > lineAt(watch.stoppedMs)),
      consistency,
      lostWrites: lost.map(({ key, value }) => ({ key, value })),
      lossWindowMs: lostMs.reduce((last, ms) => Math.max(last, ms - (lostMs[0] ?? 0)), 0),
      members: measureMembers(operations, lost),
      ...defined({ twoPrimariesMs: overlaps && totalMsOf(overlaps), successorMs }),
    },
  };
}

const totalMsOf = (spans: readonly Span[]): number => spans.reduce((sum, { fromMs, untilMs }) => sum + untilMs - fromMs, 0);

function checkPrimaries(subject: string, overlaps: readonly Span[] | undefined): Check[] {
  if (overlaps === undefined) return [];
  const [first] = overlaps;
  const measured = first === undefined ? "never" : seconds(totalMsOf(overlaps));
  const text = `${subject}: two primaries for ${measured}: ${first?.name} acknowledged writes at the same time`;
  const findings = (): Finding[] => [{ atMs: first?.fromMs ?? 0, text }];
  return [
    decide({ subject, name: "two primaries", measured }, { expected: "never", isMet: [!first, !first], findings, reasons: () => [] }),
  ];
}

const describeChecked = ({ isValid }: { readonly isValid?: boolean }): string =>
  isValid === undefined ? "undecided" : isValid ? "valid" : "invalid";

function checkOwn(subject: string, { checked, timesMs }: ClientRecord): Check[] {
  if (checked === undefined) return [];
  const { isValid, text } = checked;
  const measured = describeChecked(checked);
  return [
    decide(
      { subject, name: "checker", measured },
      {
        expected: "valid",
        isMet: [isValid !== false, isValid === true],
        findings: () => [{ atMs: timesMs.at(-1) ?? 0, text: `the checker of ${subject}: ${text}` }],
        reasons: () => reasonsOf("history-unchecked", [`the checker of ${subject} could not decide: ${text}`]),
      },
    ),
  ];
}

const lostOf = (anomalies: readonly Anomaly[]): Operation[] =>
  anomalies.flatMap(({ kind, operation }) => (kind === "lost write" && isWrite(operation) ? [operation] : []));

/** "3 lost writes, 1 stale read" */
export function summarize(anomalies: readonly Anomaly[]): string {
  return [...groupBy(anomalies, ({ kind }) => kind)]
    .map(([kind, some]) => {
      if (kind === "lost write" && lostOf(some).length === 0) return "lost writes";
      if (kind === "not linearizable" || kind === "members diverged") return kind;
      return plural(some.length, kind.includes(" ") ? kind : `${kind} violation`);
    })
    .join(", ");
}

/** One finding for all anomalies of a kind. */
function findingOf(anomalies: readonly Anomaly[], all: readonly Operation[], client: ClientRecord): Finding {
  const shown = simplestOf(anomalies);
  const { kind, operation, witnesses, cycle = [] } = shown;
  const steps = cycle.map((step) => `line ${step.operation.invoked} ${step.text}`);
  const text = shown.text + (steps.length > 0 ? ` (${abridge(steps).join("; ")})` : "");
  const lost = lostOf(anomalies).map(({ value }) => formatValue(value));
  const first = `${anomalies.length === 1 ? "" : cycle.length > 0 ? ", shortest" : ", first"}: ${text}`;
  const each = `: ${abridge(anomalies.map((one) => one.text)).join("; ")}`;
  const detail =
    lost.length > 1 ? `, each acknowledged: ${abridge(lost, lostShownMax).join(", ")}` : kind === "members diverged" ? each : first;
  const onKey = all.filter(({ key }) => key === operation.key);
  const position = onKey.indexOf(operation);
  const operations = onKey
    .filter((one, index) => Math.abs(index - position) <= contextCount || witnesses.includes(one))
    .map(
      (one): OperationRow => ({
        line: one.invoked,
        atMs: timeOf(one.invoked, client),
        endMs: timeOf(one.completed, client),
        process: one.process,
        text: formatOperation(one),
        outcome: one.outcome,
        ...(one === operation ? { role: "violation" } : witnesses.includes(one) && { role: "witness" }),
      }),
    );
  const atMs = timeOf(operation.completed, client);
  const untilMs = witnesses.reduce((latest, { completed }) => Math.max(latest, timeOf(completed, client)), atMs);
  return { atMs, untilMs, text: `client ${client.name}: ${summarize(anomalies)}${detail}`, operations };
}
