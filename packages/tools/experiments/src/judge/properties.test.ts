// J1 to J4 of judge.ts, on generated records.
import { SeededRandom } from "@lenj/base";
import type { Expectations } from "../experiment.js";
import type { Problem } from "../problems.js";
import type { BlindSpan, ClientRecord, ExperimentRecord, RequestRecord } from "../record.js";
import { judge } from "./judge.js";

const rank = { FAILED: 0, INCONCLUSIVE: 1, PASSED: 2 };
const [endedMs, stoppedMs] = [12_000, 16_000];

class Dice {
  readonly random: SeededRandom;
  constructor(seed: number) {
    this.random = new SeededRandom(seed);
  }
  below = (count: number) => this.random.below(count);
  pick = <T>(...choices: readonly T[]): T => choices[this.below(choices.length)] as T;
}

/** A few bad times, each with failures, timeouts, slow calls or unknown ones, in all of its calls or in some. */
function generateCalls({ pick, below }: Dice, everyMs: number): RequestRecord[] {
  const troubles = Array.from({ length: pick(0, 1, 1, 2, 3) }, () => ({
    fromMs: below(15_000),
    forMs: pick(100, 900, 2_500, 6_000),
    share: pick(1, 1, 3, 25),
    effect: pick<Partial<RequestRecord>>(
      { error: "refused" },
      { error: "late", isTimeout: true, tookMs: 3_000 },
      { tookMs: pick(80, 900, 1_500, 2_900) },
      { error: "unreachable", isUnobserved: true },
    ),
  }));
  return Array.from({ length: Math.ceil(stoppedMs / everyMs) }, (_, index) => {
    const atMs = index * everyMs;
    const trouble = troubles.find(({ fromMs, forMs, share }) => atMs >= fromMs && atMs < fromMs + forMs && below(share) === 0);
    return { atMs, tookMs: 1 + below(20), ...trouble?.effect };
  });
}

const generateBlindTime = ({ pick, below }: Dice): BlindSpan[] =>
  Array.from({ length: pick(0, 0, 1, 4) }, () => {
    const fromMs = below(stoppedMs);
    return { cause: pick("stall", "saturation"), fromMs, untilMs: fromMs + pick(30, 400, 3_000) };
  });

/** Each operation has a process of its own, so that they may overlap. An unknown one never returns. */
function clientOf(calls: readonly RequestRecord[]): ClientRecord {
  const events = calls.flatMap(({ atMs, tookMs, error, isUnobserved }, process) => [
    { atMs, line: { type: "invoke", f: "add", value: 0, process } },
    ...(isUnobserved ? [] : [{ atMs: atMs + tookMs, line: { type: error === undefined ? "ok" : "fail", error, process } }]),
  ]);
  const frame = (atMs: number, f: string) => [
    { atMs, line: { type: "invoke", f, value: 0, process: "own" } },
    { atMs, line: { type: "ok", value: 0, process: "own" } },
  ];
  const all = [...frame(-1, "add"), ...events.sort((a, b) => a.atMs - b.atMs), ...frame(10 * stoppedMs, "read")];
  return { name: "c", model: "counter", lines: all.map(({ line }) => JSON.stringify(line)), timesMs: all.map(({ atMs }) => atMs) };
}

function generateRun(seed: number) {
  const dice = new Dice(seed);
  const { pick } = dice;
  const [kind, everyMs] = [pick("requests", "probe", "client"), pick(100, 100, 250, 1_000, 3_000)];
  const bounds = {
    ...pick({}, { recoveryMsMax: pick(500, 3_000, 8_000) }),
    ...pick({}, {}, { availabilityPercentMin: pick(50, 90, 100) }),
    ...pick({}, {}, { latencyMsMax: { [pick("p50", "p90", "p99")]: pick(50, 1_000) } }),
  };
  const named = { requests: {}, probe: { "probe p": bounds }, client: { "client c": bounds } }[kind];
  const ofRequests = kind === "requests" && { ...bounds, ...pick({}, { failedRequestsMax: pick(0, 10) }) };
  const expect = { healedWithinMs: 3_000, named, ...ofRequests } as Expectations;
  const fault = { name: "kill", fromMs: 4_000, untilMs: 4_050, atMs: 4_000, seed: 1, key: "kill", path: ["faults", 0] };
  const blind = generateBlindTime(dice);
  const judgeCalls = (calls: readonly RequestRecord[], changes: Partial<ExperimentRecord> = {}) =>
    judge(
      {
        seed,
        startedAt: "",
        requests: kind === "requests" ? [{ name: "web", everyMs, calls }] : [],
        probes: kind === "probe" ? [{ name: "p", everyMs, calls }] : [],
        clients: kind === "client" ? [clientOf(calls)] : [],
        faults: [fault],
        faultsInjected: 1,
        workloadsChecked: 1,
        workloadsSkipped: [],
        timeline: [],
        problems: [],
        blind,
        endedMs,
        healedMs: endedMs,
        stoppedMs,
        ...changes,
      },
      expect,
    );
  return { dice, calls: generateCalls(dice, everyMs), judgeCalls };
}

/** Changes one call, or a row of them. Returns how often each verdict became each other. */
function countChanges(change: (call: RequestRecord, dice: Dice) => RequestRecord): Record<string, number[]> {
  const seeds: Record<string, number[]> = {};
  for (let seed = 1; seed <= 2_000; seed++) {
    const { dice, calls, judgeCalls } = generateRun(seed);
    const [from, length] = [dice.pick(0, dice.below(calls.length), dice.below(calls.length)), dice.pick(1, 1, 5, 60)];
    const changed = calls.map((call, at) => (at >= from && at < from + length ? change(call, dice) : call));
    (seeds[`${judgeCalls(calls).result} ${judgeCalls(changed).result}`] ??= []).push(seed);
  }
  return seeds;
}

const improvementsOf = (changes: Record<string, number[]>) =>
  Object.entries(changes).filter(([pair]) => {
    const [before, after] = pair.split(" ") as [keyof typeof rank, keyof typeof rank];
    return rank[after] > rank[before];
  });

it("J1: never gives a better verdict if more calls fail", () => {
  const changes = countChanges((call) => ({ error: "refused", ...call }));
  expect(improvementsOf(changes)).toEqual([]);
  expect(changes["PASSED FAILED"]?.length).toBeGreaterThan(100);
});

it("J1: never gives a better verdict if more calls fail or are slower, while nothing is blind", () => {
  for (let seed = 1; seed <= 3_000; seed++) {
    const { dice, calls, judgeCalls } = generateRun(seed);
    const [from, length] = [dice.pick(0, dice.below(calls.length)), dice.pick(1, 1, 5, 60)];
    const worsen = (call: RequestRecord): RequestRecord =>
      dice.below(2) === 0 ? { error: "refused", ...call } : { ...call, tookMs: call.tookMs + dice.pick(100, 1_200) };
    const changed = calls.map((call, at) => (at >= from && at < from + length ? worsen(call) : call));
    const [before, after] = [calls, changed].map((some) => rank[judgeCalls(some, { blind: [] }).result]);
    expect({ seed, isBetter: Number(after) > Number(before) }).toEqual({ seed, isBetter: false });
  }
});

it("J2: never gives the opposite verdict if outcomes become unknown", () => {
  const changes = countChanges((call) => ({ error: "unreachable", ...call, isUnobserved: true }));
  expect([changes["PASSED FAILED"], changes["FAILED PASSED"]]).toEqual([undefined, undefined]);
  for (const pair of ["PASSED INCONCLUSIVE", "FAILED INCONCLUSIVE"]) expect(changes[pair]?.length).toBeGreaterThan(20);
});

it("J3: gives the same verdict however a record's messages are worded", () => {
  const phrases = ["status 500", "no response", "timed out", "not sent", "probe p could not run after the end", "conflict", "ok"];
  const results = new Set<string>();
  for (let seed = 1; seed <= 500; seed++) {
    const [first, ...others] = [0, 1, 2].map((wording) => {
      const words = new Dice(3 * seed + wording);
      const text = (): string => words.pick(...phrases);
      const { dice, calls, judgeCalls } = generateRun(seed);
      const problems = dice.pick<Problem[]>([], [], [{ code: "unhealthy", text: text() }], [{ code: "owner-changed", text: text() }]);
      const { result, measurements, violations, reasons } = judgeCalls(
        calls.map((call) => (call.error === undefined ? call : { ...call, error: text() })),
        {
          problems,
          healedMs: problems.length === 0 ? endedMs : undefined,
          recoveryWaitMs: 4_000,
          doubts: dice.pick([], [], [], [{ code: "step-ineffective" as const, text: text() }]),
          limits: [text()],
          timeline: [{ atMs: 4_000, subject: "api", text: text(), isFault: true }],
        },
      );
      results.add(result);
      return { seed, result, measurements, violated: violations.map(({ check }) => check), codes: reasons.map(({ code }) => code) };
    });
    expect(others).toEqual([first, first]);
  }
  expect([...results].sort()).toEqual(["FAILED", "INCONCLUSIVE", "PASSED"]);
});

it("J4: never fails a sound service, whatever a saturated host does to its calls and its recovery", () => {
  const results: string[] = [];
  for (let seed = 1; seed <= 2_000; seed++) {
    const { dice, calls, judgeCalls } = generateRun(seed);
    if (judgeCalls(calls, { blind: [] }).result !== "PASSED") continue;
    const harmed = calls.map((call) =>
      dice.pick(
        call,
        { ...call, error: "refused" },
        { ...call, tookMs: 2_500 },
        { ...call, error: "late", isTimeout: true, tookMs: 3_000 },
      ),
    );
    const recovery = dice.pick<Partial<ExperimentRecord>>(
      { healedMs: endedMs + dice.below(9_000) },
      { healedMs: undefined, recoveryWaitMs: 9_000, problems: [{ code: "unhealthy", text: "a pod is not Ready" }] },
    );
    results.push(judgeCalls(harmed, { ...recovery, blind: [{ cause: "saturation", fromMs: -1_000, untilMs: 30_000 }] }).result);
  }
  expect(results.length).toBeGreaterThan(500);
  expect(new Set(results)).toEqual(new Set(["PASSED", "INCONCLUSIVE"]));
});
