// Finds the outages of calls at a fixed rate, including the times in which responses were only late. Pure.
//
// H1. The time that the service always takes to respond is no part of an outage.
// H2. A silence is a hang only if the service's usual slow responses cannot explain it.
import { countBefore } from "@lenj/base";
import type { Bounds } from "../experiment.js";
import type { RequestRecord } from "../record.js";
import { type Findings, seconds } from "./findings.js";
import { chanceOfError, hangMsMin, isFailure, longestOf, longestOutage, longestStall, usualMsOf } from "./outages.js";

export interface Silences {
  readonly outage: RequestRecord;
  /** The longest silence after the first fault or step, if it may be a usual one. */
  readonly doubtful?: RequestRecord;
  /** Likewise, if it is unusual, but too short to tell from slow responses. */
  readonly brief?: RequestRecord;
}

/** A shorter response time is below the precision of an outage. */
const baseMsMin = 100;
/** A busy host causes shorter silences. */
const briefMsMin = 250;

const endOf = ({ atMs, tookMs }: RequestRecord): number => atMs + tookMs;

export function findSilences(calls: readonly RequestRecord[], disturbedMs: number): Silences {
  const served = calls.filter((call) => !isFailure(call));
  const early = served.filter((call) => endOf(call) < disturbedMs);
  const late = served.filter((call) => endOf(call) >= disturbedMs);
  const quickestMs = (early.length > 0 ? early : served).reduce((least, { tookMs }) => Math.min(least, tookMs), Infinity);
  const baseMs = quickestMs < baseMsMin ? 0 : quickestMs;
  const withoutBase = (call: RequestRecord): RequestRecord =>
    isFailure(call) ? call : { ...call, tookMs: Math.max(0, call.tookMs - baseMs) }; // H1
  const usualMs = usualMsOf(served, disturbedMs);
  const limitMs = Math.max(hangMsMin, 2 * (usualMs - baseMs));
  const failing = longestOutage(calls.map(withoutBase), limitMs);
  // A call that was in flight at the first fault counts only from then.
  const since = late.map(withoutBase).map((call) => {
    const atMs = Math.max(call.atMs + baseMs, disturbedMs);
    return { ...call, atMs, tookMs: endOf(call) + baseMs - atMs };
  });
  const silence = longestStall(since);
  if (silence.tookMs <= hangMsMin)
    return { outage: failing, ...(silence.tookMs > Math.max(briefMsMin, 2 * (usualMs - baseMs)) && { brief: silence }) };
  const heldMs = longestOf(late.filter((call) => call.atMs <= endOf(silence) && endOf(call) >= silence.atMs)).tookMs - usualMs;
  const usual = early.map(withoutBase);
  const isUnusual =
    silence.tookMs > 2 * longestStall(usual).tookMs && (heldMs > silence.tookMs / 2 || chanceOf(silence, since, usual) < chanceOfError); // H2
  if (silence.tookMs <= limitMs && !isUnusual) return { outage: failing, doubtful: silence };
  return { outage: longestOf([longestOutage(calls.map(withoutBase), Math.min(limitMs, silence.tookMs / 2)), silence]) };
}

/** How likely it is that every call within the silence would outlast it, if each took as long as a random one of `usual`. */
function chanceOf(silence: RequestRecord, calls: readonly RequestRecord[], usual: readonly RequestRecord[]): number {
  const timesMs = usual.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  return calls
    .filter(({ atMs }) => atMs >= silence.atMs && atMs < endOf(silence))
    .reduce((chance, { atMs }) => chance * (1 - countBefore(timesMs, (ms) => ms < endOf(silence) - atMs) / (timesMs.length + 1)), 1);
}

/** For calls that have met their bound on recovery. */
export function doubtSilence(about: string, silences: Silences | undefined, { recoveryMsMax = Infinity }: Bounds, found: Findings): void {
  const { atMs = 0, tookMs = 0 } = silences?.doubtful ?? silences?.brief ?? {};
  if (tookMs <= recoveryMsMax) return;
  const text = `the ${about} had no response for ${seconds(tookMs)} from ${seconds(atMs)}`;
  if (silences?.doubtful)
    found.inconclusive.push(
      `${text}, but some were also slow before the first fault or step. Send them more often, or raise \`recovery\`.`,
    );
  else if (recoveryMsMax === 0) found.notChecked.push(`that ${text} (below a second, only \`latency\` bounds that)`);
  else
    found.inconclusive.push(`${text}. Below a second, that may be an outage or just slow. Lower their \`timeout\`, or raise \`recovery\`.`);
}
