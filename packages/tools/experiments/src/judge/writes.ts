// Judges what the writers and the watcher saw of the API. Pure.
import type { Expectations } from "../experiment.js";
import { reasonsOf } from "../reasons.js";
import type { CounterWrite, History, RequestRecord, WriteOutcome } from "../record.js";
import type { BlindTime } from "./blind-time.js";
import { checkHistory } from "./check-history.js";
import { type Check, decide, formatCases, seconds } from "./findings.js";

const breachesShownMax = 20;
const subject = "API writes";

export interface WriteFigures {
  readonly acknowledged: number;
  /** Expected: writers compete on purpose. */
  readonly conflicts: number;
  readonly refused: number;
  readonly unknown: number;
  /** The longest time in which no write was acknowledged. */
  readonly longestGapMs: number;
  readonly reads: number;
  readonly watchEvents: number;
}

const writesOf = ({ calls }: Pick<History, "calls">): CounterWrite[] => [...calls.values()].flat().filter((call) => call.type === "write");

export const callsOfWrites = (history: Pick<History, "calls">): RequestRecord[] =>
  writesOf(history)
    .filter(({ outcome }) => outcome !== "conflict")
    .map(({ atMs, endMs, outcome }) => ({
      atMs,
      tookMs: endMs - atMs,
      ...(outcome !== "acknowledged" && { error: outcome, isTimeout: true }),
    }))
    .sort((a, b) => a.atMs - b.atMs);

export function judgeWrites(
  history: History,
  { writeGapMsMax: limitMs }: Pick<Expectations, "writeGapMsMax">,
  blind: BlindTime,
): { checks: Check[]; figures: WriteFigures } {
  const { calls, watches, stoppedMs, final } = history;
  const writes = writesOf(history);
  const count = (outcome: WriteOutcome): number => writes.filter((write) => write.outcome === outcome).length;
  const acknowledgedMs = writes.flatMap(({ outcome, endMs }) => (outcome === "acknowledged" && endMs <= stoppedMs ? endMs : []));
  const gaps = [...acknowledgedMs.sort((a, b) => a - b), stoppedMs].map((untilMs, at) => ({
    fromMs: acknowledgedMs[at - 1] ?? 0,
    untilMs,
  }));
  const best = gaps
    .map((gap) => ({ ...gap, tookMs: blind.clearMs(gap.fromMs, gap.untilMs) }))
    .reduce((longest, gap) => (gap.tookMs > longest.tookMs ? gap : longest));
  const longestGapMs = gaps.reduce((longest, { fromMs, untilMs }) => Math.max(longest, untilMs - fromMs), 0);
  const [measured, limit] = [formatCases([seconds(best.tookMs), seconds(longestGapMs)]), seconds(limitMs ?? 0)];
  const describeGap = (time: string): string => `no write was acknowledged for ${time}; at most ${limit} are allowed`;
  const gap = decide(
    { subject, name: "longest gap", measured },
    limitMs !== undefined && {
      expected: `at most ${limit}`,
      isMet: [best.tookMs <= limitMs, longestGapMs <= limitMs],
      findings: () => [{ atMs: best.fromMs, untilMs: best.untilMs, text: describeGap(seconds(best.untilMs - best.fromMs)) }],
      reasons: () => reasonsOf("bound-undecided", [[describeGap(measured), ...blind.describe()].join("; ")]),
    },
  );

  const reads = [...calls.values()].flat().filter((call) => call.type === "read");
  const watchEvents = watches.reduce((sum, { changes }) => sum + changes.length, 0);
  const evidence = {
    "no write was acknowledged, so consistency was not checked": count("acknowledged") > 0,
    "no read returned a written value, so reads were not checked": reads.some(({ state }) => (state?.value ?? 0) > 0),
    "no competing update was refused with a conflict, so resourceVersion preconditions were not checked": count("conflict") > 0,
    "the watch delivered no event, so watches were not checked": watchEvents > 0,
    "the objects could not be read after the run, so the last writes were not checked": final !== undefined,
  };
  const missing = Object.entries(evidence).find(([, isSeen]) => !isSeen)?.[0];
  const breaches = checkHistory(history);
  const more = { atMs: stoppedMs, text: `and ${breaches.length - breachesShownMax} more consistency violations` };
  const consistency = decide(
    { subject, name: "consistency violations", measured: String(breaches.length) },
    {
      expected: "0",
      isMet: [breaches.length === 0, missing === undefined],
      findings: () => [...breaches.slice(0, breachesShownMax), ...(breaches.length > breachesShownMax ? [more] : [])],
      reasons: () => reasonsOf("history-unchecked", [String(missing)]),
    },
  );
  const figures = {
    acknowledged: count("acknowledged"),
    conflicts: count("conflict"),
    refused: count("refused"),
    unknown: count("unknown"),
  };
  return { checks: [gap, consistency], figures: { ...figures, longestGapMs, reads: reads.length, watchEvents } };
}
