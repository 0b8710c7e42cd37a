// A call is ok, failed or unknown. This resolves the unknown ones in both ways. Pure.
import type { RequestRecord, Series } from "../record.js";
import { type BlindTime, momentMs } from "./blind-time.js";
import { type Cases, contextCount, type OperationRow } from "./findings.js";

export const isFailure = ({ error }: RequestRecord): boolean => error !== undefined;
export const endOf = ({ atMs, tookMs }: RequestRecord): number => atMs + tookMs;

const isUnknown = (call: RequestRecord, blind: BlindTime): boolean =>
  call.isUnobserved === true || (isFailure(call) && blind.covers(endOf(call), Math.max(call.tookMs, call.isTimeout ? 1 : momentMs)));

/**
 * In the best case, an unknown call has succeeded, at once if it was not observed, and in the worst case it has timed out.
 * Both have `isUnobserved`.
 */
export function casesOf({ calls, everyMs = 0 }: Pick<Series, "calls" | "everyMs">, blind: BlindTime): Cases<RequestRecord[]> {
  let previousMs = 0;
  const all = calls.flatMap((call): RequestRecord[] => {
    const { atMs, skipped = 0 } = call;
    const skippedCalls = Array.from({ length: skipped }, (_, index) => ({
      atMs: Math.max(previousMs, atMs - (skipped - index) * everyMs),
      tookMs: 0,
      error: "skipped, because Lenj was late",
      isUnobserved: true,
    }));
    previousMs = atMs;
    return [...skippedCalls, call];
  });
  return [
    all.map((call) =>
      isUnknown(call, blind) ? { atMs: call.atMs, tookMs: call.isUnobserved ? 0 : call.tookMs, isUnobserved: true } : call,
    ),
    all.map((call) => (isUnknown(call, blind) ? { error: "no result", ...call, isTimeout: true, isUnobserved: true } : call)),
  ];
}

export function callsAround(calls: readonly RequestRecord[], violationMs: number): OperationRow[] {
  const position = calls.findIndex(({ atMs }) => atMs >= violationMs);
  const first = Math.max(0, position - contextCount);
  return calls.slice(first, position + contextCount + 1).map(({ atMs, tookMs, error, isUnobserved }, index) => ({
    line: first + index + 1,
    atMs,
    endMs: atMs + tookMs,
    process: "",
    text: "call",
    outcome: isUnobserved ? "unknown" : (error ?? "ok"),
    ...(first + index === position && { role: "violation" }),
  }));
}
