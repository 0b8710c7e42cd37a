// Judges the history that a client of the user's data store printed. Pure.

import { defined, groupBy, plural } from "@lenj/base";
import { type Anomaly, checkConsistency, formatOperation, formatValue, type Model, type Operation, parseHistory } from "@lenj/consistency";
import type { Bounds } from "../experiment.js";
import type { ClientRecord, RequestRecord, Series } from "../record.js";
import { judgeConnections } from "./connections.js";
import { abridge, contextCount, type Finding, type Findings, type Measure, type OperationRow, seconds } from "./findings.js";
import { judgeKeys } from "./keys.js";
import { doubtLapses, silenceOf } from "./lapses.js";
import { doubtLatency } from "./latency.js";
import { hangMsMin, isFailure, longestLingering, longestOf, longestStall } from "./outages.js";
import { doubtSwaps } from "./refused-swaps.js";
import { type Disturbances, doubtIntermittence, doubtRecovery, judgeAvailability, judgeSeries, type RequestFigures } from "./series.js";
import { withoutStalls } from "./stalls.js";
import { doubtUnknownAdds } from "./unknown-adds.js";

export const historyBytesMax = 128 * 2 ** 20;
const lostShownMax = 10;

export type KindFigures = Pick<RequestFigures, "name" | "requests" | "failed" | "longestOutageMs"> & { readonly lastError?: string };

export interface ClientFigures extends RequestFigures {
  readonly model: Model;
  /** For each kind of operation, named as in the history. */
  readonly kinds: readonly KindFigures[];
  /** Operations before the load began. They count only in the figures below. */
  readonly beforeLoad: number;
  readonly acknowledged: number;
  readonly unknown: number;
  readonly reads: number;
  /** "linearizable", "undecided", or the number of anomalies of each kind. */
  readonly consistency: string;
  /** Every acknowledged write that is known to be lost. A counter cannot tell which ones. */
  readonly lostWrites: readonly Pick<Operation, "key" | "value">[];
}

export function judgeClient(
  client: ClientRecord,
  bounds: Bounds,
  found: Findings,
  disturbances: Disturbances,
  isTimeUp: () => boolean,
): ClientFigures {
  const { name, model } = client;
  const history = parseHistory(client.lines, model);
  const { operations } = history;
  const { anomalies, inconclusive } = checkConsistency(history, model, { isTimeUp });
  const groups = [...groupBy(anomalies, ({ kind }) => kind)];
  const writes = operations.filter(({ f }) => f !== "read");
  const isPartial = model === "counter" && writes.some(({ value }) => Number(value) > 1);
  const consistency = summarize(anomalies) || (inconclusive.length > 0 ? "undecided" : isPartial ? "no anomaly" : "linearizable");
  const findings = groups.flatMap(([kind, some]) =>
    bounds.allowsStaleReads && kind === "stale read" ? [] : findingOf(some, operations, client, disturbances.firstMs),
  );
  const earlierDoubts = found.inconclusive.length;
  if (findings.length === 0) doubtUnknownAdds(client, operations, anomalies, found);
  const isDecided = findings.length > 0 || (inconclusive.length === 0 && found.inconclusive.length === earlierDoubts);
  const expected = bounds.allowsStaleReads ? "no lost write" : "linearizable";
  found.measure(`client ${name}`, "consistency", consistency, isDecided && { expected, isMet: findings.length === 0, findings });
  found.inconclusive.push(...abridge(inconclusive).map((text) => `client ${name}: ${text}`));
  found.inconclusive.push(...silenceOf(name, callsOf(client, operations), bounds, disturbances));
  if (isPartial) found.notChecked.push(`whether adds above 1 are atomic (client ${name})`);
  const figures = judgeSeries(seriesOf(client, operations, disturbances), "client", bounds, found, disturbances);
  const doubtsOfWhole = found.inconclusive.length;
  const kinds = kindsOf(client, operations).flatMap((kind) => judgeKind(name, kind, bounds, found, disturbances));
  const subjects = [`client ${name}`, ...kinds.map((kind) => `client ${name} (${kind.name})`)];
  const isViolated = (measure: Measure): boolean => subjects.some((subject) => found.isViolated(subject, measure));
  const keyed = callsOf(client, operations).map((call, at) => {
    const { key, f, process, completed } = operations[at] as Operation;
    return { ...call, key, f, process, isOpen: completed > client.timesMs.length };
  });
  judgeKeys(name, keyed, bounds, found, disturbances, {
    hasOutage: isViolated("longest outage"),
    isDoubted: found.inconclusive.length > doubtsOfWhole,
  });
  doubtLapses(name, keyed, bounds, found, disturbances);
  judgeConnections(client, bounds, found, disturbances);
  doubtSwaps(name, operations, keyed, disturbances, found, bounds.recoveryMsMax);
  const longestOutageMs = Math.max(...[figures, ...kinds].map((one) => one.longestOutageMs));
  if (!isViolated("availability")) doubtAvailability(name, longestOutageMs, bounds, found, disturbances);
  return {
    ...figures,
    longestOutageMs,
    kinds,
    beforeLoad: operations.length - figures.requests,
    model,
    acknowledged: writes.filter(({ outcome }) => outcome === "ok").length,
    unknown: writes.filter(({ outcome }) => outcome === "unknown").length,
    reads: operations.filter(({ f, outcome }) => f === "read" && outcome === "ok").length,
    consistency,
    lostWrites: lostOf(anomalies).map(({ key, value }) => ({ key, value })),
  };
}

/** A client makes few operations while they block, so their share of failures can hide an outage of any length. */
function doubtAvailability(client: string, outageMs: number, bounds: Bounds, found: Findings, { countedUntilMs }: Disturbances): void {
  const { availabilityPercentMin = 0, recoveryMsMax } = bounds;
  const percent = Math.min(100, (100 * outageMs) / (countedUntilMs ?? Number.POSITIVE_INFINITY));
  if (outageMs <= hangMsMin || percent <= 100 - availabilityPercentMin) return;
  if (recoveryMsMax !== undefined)
    found.notChecked.push(
      `the availability of client ${client} by time (the bound counts operations, but its outage took ${Math.ceil(percent)}% of the run)`,
    );
  else
    found.inconclusive.push(
      `client ${client} had an outage of ${seconds(outageMs)}, ${Math.ceil(percent)}% of the run, but too few operations failed to violate \`availability\`. Add a \`recovery\` bound.`,
    );
}

/** A store that serves reads and refuses writes is not available. */
function judgeKind(
  client: string,
  { name, calls: all }: Series,
  bounds: Bounds,
  found: Findings,
  { spans, firstMs, countedUntilMs, stalls }: Disturbances,
): KindFigures[] {
  const calls = withoutStalls(all, stalls, true).filter(({ atMs }) => atMs >= 0);
  if (calls.length === 0) return [];
  const [whole, about] = [`client ${client}`, `${name} operations of client ${client}`];
  const early = all.filter(({ atMs, tookMs }) => atMs + tookMs < firstMs);
  const isJudged = early.length === 0 || !early.every(isFailure);
  // The few attempts of a last read have no share of their own.
  const isFinal = all.every(({ atMs }) => atMs > (countedUntilMs ?? Infinity));
  const outage = longestOf([longestStall(isFinal ? calls.map(asFinal) : calls), longestLingering(calls, spans, firstMs)]);
  const { tookMs } = longestOf(calls.filter((call) => isFinal && !isFailure(call)));
  if (tookMs > Math.max(hangMsMin, bounds.recoveryMsMax ?? Infinity))
    found.notChecked.push(`why the last ${name} of ${whole} took ${seconds(tookMs)} (no earlier one shows its usual time)`);
  const own = isFinal ? defined({ recoveryMsMax: bounds.recoveryMsMax }) : bounds;
  judgeAvailability({ subject: `${whole} (${name})`, about, calls, outage, whole, countedUntilMs }, isJudged ? own : {}, found);
  if (!isFinal) doubtLatency({ subject: whole, about, calls }, spans, bounds, found);
  if (isJudged) doubtRecovery(about, calls, bounds, found, { spans, firstMs });
  if (isJudged && outage.tookMs <= (bounds.recoveryMsMax ?? 0)) doubtIntermittence(about, calls, bounds, found, { spans, firstMs });
  const quote = (some: readonly RequestRecord[]): string => `; the last error was ${JSON.stringify(some.at(-1)?.error)}`;
  if (all.every(isFailure)) found.inconclusive.push(`no ${name} operation of ${whole} succeeded${quote(all)}`);
  else if (!isJudged)
    found.inconclusive.push(`all ${about} failed before the first fault, so their recovery was not judged${quote(early)}`);
  else if (calls.slice(-1).every((last) => isFailure(last) && spans.some(({ untilMs }) => last.atMs < untilMs)))
    found.inconclusive.push(`the last ${name} operation of ${whole} failed, and it tried no other after the last fault${quote(calls)}`);
  const failures = calls.filter(isFailure);
  return [
    {
      name,
      requests: calls.length,
      failed: failures.length,
      longestOutageMs: outage.tookMs,
      ...defined({ lastError: failures.at(-1)?.error }),
    },
  ];
}

const lostOf = (anomalies: readonly Anomaly[]): Operation[] =>
  anomalies.flatMap(({ kind, operation }) => (kind === "lost write" && operation.f !== "read" ? [operation] : []));

/** "3 lost writes, 1 stale read" */
export function summarize(anomalies: readonly Anomaly[]): string {
  return [...groupBy(anomalies, ({ kind }) => kind)]
    .map(([kind, some]) => {
      if (kind === "lost write" && lostOf(some).length === 0) return "lost writes";
      return kind === "not linearizable" ? kind : plural(some.length, kind);
    })
    .join(", ");
}

/** One finding for all anomalies of a kind. */
function findingOf(
  anomalies: readonly Anomaly[],
  all: readonly Operation[],
  client: ClientRecord,
  disturbedMs: number,
): Omit<Finding, "check"> {
  const { kind, operation, witnesses, text } = anomalies[0] as Anomaly;
  const lost = lostOf(anomalies).map(({ value }) => formatValue(value));
  const detail =
    lost.length > 1
      ? `, each acknowledged: ${abridge(lost, lostShownMax).join(", ")}`
      : `${anomalies.length > 1 ? ", first" : ""}: ${text}`;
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
  const isEarly = kind === "unexpected value" && atMs < disturbedMs && Number.isFinite(disturbedMs);
  const hint = isEarly ? ". That was before any fault: does a volume hold data of an earlier run?" : "";
  const untilMs = witnesses.reduce((latest, { completed }) => Math.max(latest, timeOf(completed, client)), atMs);
  return { atMs, untilMs, text: `client ${client.name}: ${summarize(anomalies)}${detail}${hint}`, operations };
}

const timeOf = (line: number, { timesMs }: Pick<ClientRecord, "timesMs">): number => timesMs[line - 1] ?? timesMs.at(-1) ?? 0;

/** The history format has no code for a timeout, so only the words of a client's driver can tell one from a reset. */
const namesTimeout = (error = ""): boolean => /no response|timed? ?out|deadline/i.test(error);

/** A compare-and-swap that fails without an error is a response like any other. */
export const callsOf = (client: Pick<ClientRecord, "timesMs">, operations: readonly Operation[]): RequestRecord[] =>
  operations.map(({ f, outcome, error, invoked, completed }) => {
    const atMs = timeOf(invoked, client);
    const isServed = outcome === "ok" || (outcome === "fail" && f === "cas" && error === undefined);
    return {
      atMs,
      tookMs: timeOf(completed, client) - atMs,
      ...(!isServed && { error: error ?? outcome, isTimeout: namesTimeout(error), isUnknown: outcome === "unknown" }),
    };
  });

/** A read of all data takes longer after a longer run, which is no outage. */
const asFinal = (call: RequestRecord): RequestRecord => ({ ...call, isFinal: true, ...(!isFailure(call) && { tookMs: 0 }) });

/** The operations since the load began. */
function seriesOf(client: ClientRecord, operations: readonly Operation[], { countedUntilMs = Infinity }: Disturbances): Series {
  const usual = new Set(operations.flatMap(({ f, invoked }) => (timeOf(invoked, client) <= countedUntilMs ? f : [])));
  const calls = callsOf(client, operations).map((call, at) => (usual.has((operations[at] as Operation).f) ? call : asFinal(call)));
  return { name: client.name, calls: calls.filter(({ atMs }) => atMs >= 0) };
}

/** One series for each kind of operation, including those before the load began. */
export const kindsOf = (client: Pick<ClientRecord, "timesMs">, operations: readonly Operation[]): Series[] =>
  [...groupBy(operations, ({ f }) => f)].map(([name, some]) => ({ name, calls: callsOf(client, some) }));
