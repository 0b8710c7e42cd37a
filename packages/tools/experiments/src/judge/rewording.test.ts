// R1 of the record: rewording every message never changes a verdict.
import { SeededRandom } from "@lenj/base";
import type { Expectations } from "../experiment.js";
import type { Problem } from "../problems.js";
import type { ExperimentRecord, RequestRecord } from "../record.js";
import { judge } from "./judge.js";

/** Fragments that look as if they meant something. */
const phrases = [
  "status 500",
  "no response",
  "timed out",
  "not sent: 500 earlier requests have no response yet",
  "stopped responding",
  "the cut failed: ENOSPC",
  "probe p fails: status 500",
  "probe p could not run after the end",
  "client c has tried no operation since the end",
  "3 of 9 requests to web have failed since the end",
  "pod a/b has 0 of 1 pods Ready, but was not healthy before the run either",
  "stress node-1, node-2",
];

/** `chance` decides the facts, and `words` only the texts. */
function generateRun(chance: SeededRandom, words: SeededRandom): [ExperimentRecord, Expectations] {
  const pick = <T>(...choices: readonly T[]): T => choices[chance.below(choices.length)] as T;
  const text = (): string => phrases[words.below(phrases.length)] as string;
  const callsOf = (): RequestRecord[] => {
    const [failures, flags] = [pick(0, 0, 3, 20), pick({}, { isTimeout: true }, { isUnsent: true }, { isUnobserved: true })];
    return Array.from({ length: 120 }, (_, at) => ({
      atMs: 100 * at,
      tookMs: 5,
      ...(at >= 40 && at < 40 + failures && { error: text(), ...flags }),
    }));
  };
  const problem = (): Problem =>
    pick<Problem>(
      { code: "unhealthy", text: text() },
      { code: "probe-fails", name: "p", error: text() },
      { code: "probe-unreachable", name: "p" },
      { code: "intermittent", name: "requests to web", failed: 3, calls: 9 },
      { code: "unhealthy-before", text: text() },
      { code: "owner-changed", text: text() },
    );
  const problems = Array.from({ length: pick(0, 0, 1, 2) }, problem);
  const volume = {
    volume: "pvc/a/b",
    spared: text(),
    hasFailed: pick(false, false, true),
    mode: "",
    lostBytes: 0,
    files: [],
    fileCount: 0,
  };
  const cuts = [{ seed: 1, volumes: [{ ...volume, changes: [], changeCount: 0 }] }];
  const span = { fromMs: 4_000, untilMs: 6_000, atMs: 4_000, seed: 1 };
  const faults = [
    { ...span, key: "kill", observed: [{ fault: { type: "kill", target: "pod/a/b" } as const }] },
    { ...span, key: "power-off", observed: [{ fault: { type: "power-off", target: "node-1" } as const, cuts }] },
    {
      ...span,
      key: "stress",
      observed: [{ fault: { type: "stress", target: "node-1" } as const }],
      targets: pick(["node-1"], ["node-1", "node-2"]),
    },
  ].map((fault, at) => ({ ...fault, path: ["faults", at], name: text(), detail: text() }));
  const record: ExperimentRecord = {
    seed: 1,
    startedAt: "",
    requests: [{ name: "web", everyMs: 100, calls: callsOf() }],
    probes: [{ name: "p", everyMs: 100, calls: callsOf() }],
    probesAfter: ["p"],
    faults: faults.slice(0, pick(1, 1, 2, 3)),
    faultsInjected: 1,
    faultsMissed: [],
    deviations: pick([], [], [], [text()]),
    limits: [text()],
    workloadsChecked: 1,
    workloadsSkipped: [],
    hostBusyPercent: pick(10, 100),
    stalls: Array.from({ length: pick(0, 10) }, (_, at) => ({ fromMs: 12_000 + 200 * at, untilMs: 12_050 + 200 * at })),
    timeline: [
      { atMs: 4_000, subject: "pod/b", text: text(), isFault: true },
      { atMs: 4_100, subject: "api", text: text(), isFault: false, ...pick({}, { code: "api-down" as const }) },
    ],
    endedMs: 12_000,
    healedMs: problems.length === 0 ? 12_000 : undefined,
    recoveryWaitMs: 3_000,
    problems,
  };
  const bounds = () => pick({}, { recoveryMsMax: 1_000 }, { availabilityPercentMin: 99 }, { latencyMsMax: { p99: 50 } });
  return [record, { healedWithinMs: 3_000, ...bounds(), named: { "probe p": bounds() } }];
}

it("gives the same verdict however a record's messages are worded", () => {
  const results = new Set<string>();
  for (let seed = 1; seed <= 500; seed++) {
    const [first, ...others] = [0, 1, 2].map((wording) => {
      const { result, measurements, violations, inconclusive } = judge(
        ...generateRun(new SeededRandom(seed), new SeededRandom(3 * seed + wording)),
      );
      results.add(result);
      return { seed, result, measurements, violations: violations.map(({ check }) => check), isDoubted: inconclusive.length > 0 };
    });
    expect(others).toEqual([first, first]);
  }
  expect([...results].sort()).toEqual(["FAILED", "INCONCLUSIVE", "PASSED"]);
});
