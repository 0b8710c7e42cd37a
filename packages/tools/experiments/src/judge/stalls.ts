// While the run itself is stalled, it sees nothing, and delays what it has sent. Neither may decide the verdict. Pure.
import { countBefore, defined } from "@lenj/base";
import type { Bounds, Expectations } from "../experiment.js";
import type { ExperimentRecord, RequestRecord, Stall } from "../record.js";
import { type Findings, seconds } from "./findings.js";
import { isFailure } from "./outages.js";

/** Shorter stalls are common on a busy host, and break no client's timeout. */
const notableMsMin = 200;
/** A long stall also delays faults and steps. A blinding one can hide an outage from any file. */
const [longMsMin, blindingMsMin] = [1_000, 3_000];
const stalledShareMax = 0.25;
/** Of all stalls, which add up to timeouts in some of the calls. */
const starvedShareMax = 0.1;
/** A stall can delay a call by a few times its length, because the calls that it has held up run together. */
const backlogFactor = 4;
/** The time to read what has arrived during a stall. */
const catchUpMs = 20;

const lengthOf = ({ fromMs, untilMs }: Stall): number => untilMs - fromMs;

/** `stalls` are in order, and do not overlap. */
function stalledMsOf(stalls: readonly Stall[], fromMs: number, untilMs: number): number {
  return stalls
    .slice(
      countBefore(stalls, (stall) => stall.untilMs <= fromMs),
      countBefore(stalls, (stall) => stall.fromMs < untilMs),
    )
    .reduce((sum, stall) => sum + Math.min(untilMs, stall.untilMs) - Math.max(fromMs, stall.fromMs), 0);
}

/**
 * The best case for calls: without the stalled part of their time, and without the failures that a stall may have caused.
 * A client has timeouts of its own, and its lines are timed only when the run reads them.
 */
export function withoutStalls(
  calls: readonly RequestRecord[],
  stalls: readonly Stall[] | undefined,
  isClient: boolean,
): readonly RequestRecord[] {
  if (stalls === undefined) return calls;
  const notable = stalls.filter((stall) => lengthOf(stall) >= notableMsMin);
  const times = Float64Array.from(
    calls.filter((call) => !isFailure(call)),
    ({ tookMs }) => tookMs,
  ).sort();
  const medianMs = times[times.length >> 1] ?? 0;
  return calls.flatMap((call) => {
    const endMs = call.atMs + call.tookMs;
    const stalledMs = stalledMsOf(stalls, call.atMs, endMs);
    const tookMs = call.tookMs - stalledMs;
    const isExcused = isClient
      ? isFailure(call) && stalledMsOf(notable, endMs - catchUpMs, endMs) > 0
      : call.isTimeout && stalledMs > 0 && tookMs < Math.max(notableMsMin, medianMs + Math.min(medianMs, backlogFactor * stalledMs));
    return isExcused ? [] : { ...call, tookMs };
  });
}

/** A stall at the end of an outage prolongs it. */
function withSlack(expect: Expectations, slackMs: number): Expectations {
  const relax = <T extends Bounds>(bounds: T): T =>
    bounds.recoveryMsMax === undefined ? bounds : { ...bounds, recoveryMsMax: bounds.recoveryMsMax + slackMs };
  const named = Object.fromEntries(Object.entries(expect.named ?? {}).map(([subject, bounds]) => [subject, relax(bounds)]));
  return { ...relax(expect), named, ...defined({ writeGapMsMax: expect.writeGapMsMax && expect.writeGapMsMax + slackMs }) };
}

function isBlinding(stall: Stall, { faults = [] }: ExperimentRecord, expect: Expectations): boolean {
  const limitsMs = [expect, ...Object.values(expect.named ?? {})].flatMap(({ recoveryMsMax }) => recoveryMsMax ?? []);
  const hides = (fault: Stall): boolean =>
    lengthOf(fault) >= longMsMin && stalledMsOf([stall], fault.fromMs, fault.untilMs) > 0.8 * lengthOf(fault);
  return lengthOf(stall) > Math.min(blindingMsMin, ...limitsMs) || faults.some(hides);
}

/** Withdraws the violations that stalls may have caused. `judgeBestCase` must apply `withoutStalls`. */
export function doubtStalls(
  record: ExperimentRecord,
  expect: Expectations,
  found: Findings,
  judgeBestCase: (record: ExperimentRecord, expect: Expectations) => Findings,
): void {
  const { stalls = [], endedMs, healedMs, recoveryWaitMs = 0 } = record;
  const [longest] = stalls.toSorted((one, other) => lengthOf(other) - lengthOf(one));
  if (longest === undefined) return;
  const blinding = stalls.find((stall) => lengthOf(stall) >= longMsMin && isBlinding(stall, record, expect));
  const worst = blinding ?? longest;
  const time = `${Math.round(lengthOf(worst))} ms from ${seconds(worst.fromMs)} on`;
  const reason = `Lenj itself did not run for ${time}: it was suspended or busy, or the host had no CPU for it. Repeat the run.`;
  if (blinding !== undefined) {
    if (!found.withdraw(reason)) found.inconclusive.push(reason);
    return;
  }
  if (lengthOf(worst) >= longMsMin) found.notChecked.push(`what happened for ${time} (Lenj itself did not run)`);
  if (found.violations.length === 0) return;
  const slackMs = lengthOf(worst);
  const best = judgeBestCase({ ...record, healedMs: healedMs && healedMs - slackMs }, withSlack(expect, slackMs));
  const notable = stalls.filter((stall) => lengthOf(stall) >= notableMsMin);
  // The run has counted the timeouts of that time against the recovery.
  const isRecoveryBlurred = stalledMsOf(notable, endedMs, endedMs + recoveryWaitMs) > stalledShareMax * recoveryWaitMs;
  const starvedShare = stalledMsOf(stalls, endedMs, endedMs + recoveryWaitMs) / recoveryWaitMs;
  if (healedMs === undefined && starvedShare > starvedShareMax && record.problems.every(({ code }) => code === "intermittent"))
    found.withdraw(
      `Lenj itself did not run for ${Math.round(100 * starvedShare)}% of the time to recover, most likely on a busy host. Repeat the run.`,
      ({ subject }) => subject === "cluster",
    );
  found.withdraw(
    reason,
    ({ subject, name }) =>
      (subject === "cluster" && isRecoveryBlurred) ||
      !best.measurements.some((one) => one.subject === subject && one.name === name && one.isMet === false),
  );
}
