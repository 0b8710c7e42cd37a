import { fileURLToPath } from "node:url";
import { temporaryDirectory } from "@lenj/base/testing";
import { judgeRun, readRun, writeRun } from "./drivers/saved-run.js";
import { parseExperiment } from "./file/parse-experiment.js";
import { migrateFormat1, migrateFormat2 } from "./migration.js";
import { describeProblem, type Problem } from "./problems.js";
import type { ExperimentRecord } from "./record.js";
import { formatText } from "./report/report.js";
import { removableFaults, withFaults } from "./shrink.js";

const directory = temporaryDirectory("migration");
const runOf = (release: string) => readRun(fileURLToPath(new URL(`../testdata/${release}.lenj-run`, import.meta.url)));
const migrate = (text: string, record: object) =>
  migrateFormat1({
    file: { name: "x.yaml", text },
    record: { requests: [], problems: [], timeline: [], ...record } as unknown as ExperimentRecord,
  });
const repeatedFaults = ({ file, record }: ReturnType<typeof migrate>) =>
  parseExperiment({ name: "x.yaml", text: withFaults(file, removableFaults(record.faults ?? []), 9_000) }).faults;

it.each([
  ["0.1.0", /not checked: whether the faults hit anything.*BROKEN: client forgetful: 1 lost write/s, ["pause"]],
  [
    "0.2.0",
    /BROKEN: .*: probe many fails: size\(objects\) == 9 is not true; probe absent could not run after the end\n/,
    ["pause", "throttle"],
  ],
])("judges, shrinks and saves again a run of %s", (release, report, keys) => {
  const run = runOf(release);
  expect(formatText(judgeRun(run))).toMatch(report);
  expect(repeatedFaults(run).map(({ key }) => key)).toEqual(keys);
  writeRun(`${directory}/again.run`, run);
  expect(judgeRun(readRun(`${directory}/again.run`)).verdict).toEqual(judgeRun(run).verdict);
});

it.each<[string, Problem["code"]]>([
  ["store-1 is down", "unhealthy"],
  ["pod a/b is gone", "workload-gone"],
  ["probe p fails: pod a is gone", "probe-fails"],
  ["probe p could not run after the end", "probe-unreachable"],
  ["client c has tried no operation since the end", "client-silent"],
  ["9 of 30 requests to web have failed since the end", "intermittent"],
  ["pod a/b is gone, and an overlapping run has deleted one of that name", "workload-cleaned-up"],
  ["pod a/b, the target of a fault, has 0 of 1 pods Ready, but was not healthy before the run either", "unhealthy-before"],
  ["pod a/b is gone, but the spec of its custom resource has changed, and no `cel` probe checks that", "owner-changed"],
])("reads %j as %s", (text, code) => {
  const { problems } = migrate("", { problems: [text] }).record;
  expect(problems.map((one) => [describeProblem(one), one.code])).toEqual([[text, code]]);
});

it("marks what only a sentence showed", () => {
  const observed = [{ cuts: [{ volumes: [{ spared: "the cut failed: ENOSPC" }, { spared: "node-2 uses it too" }] }] }];
  const { record } = migrate("", {
    requests: [{ calls: [{ error: "not sent: 500 earlier requests have no response yet" }] }],
    faults: [{ name: "power-off node-1, node-2, node-3, and 2 more", observed }],
  });
  expect(record).toMatchObject({
    requests: [{ calls: [{ isUnsent: true }] }],
    faults: [{ observed: [{ cuts: [{ volumes: [{ hasFailed: true }, { hasFailed: false }] }] }] }],
  });
});

it("gives the sentences of format 2 their codes, and finds its blind time and unknown calls", () => {
  const experiment = parseExperiment({
    name: "x.yaml",
    text: "name: x\nduration: 9s\nload: { stores: [{ kind: redis, address: 'db.shop:1' }] }",
  });
  const record = migrateFormat2(experiment, {
    requests: [{ calls: [{ error: "not sent", isUnsent: true }] }],
    clients: [{ name: "redis" }],
    workloadsNeverReady: ["pod a/b"],
    faultsMissed: ["no target"],
    deviations: ["a step failed"],
    stalls: [
      { fromMs: 0, untilMs: 30 },
      { fromMs: 100, untilMs: 900 },
    ],
    endedMs: 9_000,
  } as never);
  expect(record).toMatchObject({
    requests: [{ calls: [{ isUnobserved: true }] }],
    clients: [{ namespaces: ["default", "shop"] }],
    doubts: [{ code: "no-baseline" }, { code: "fault-not-injected" }, { code: "run-incomplete", text: "a step failed" }],
    blind: [{ cause: "stall", fromMs: 100 }],
    stoppedMs: 69_000,
  });
});

it("repeats the faults that had other keys", () => {
  const entries = [
    "slow: store/follower, delay: 1s, loss: 5%",
    "disk: store-1, delay: 200ms, error: full",
    "press: node-1, cpu: 2",
    "skew: scheduler-1, by: -5m",
    "cut: a, from: b, oneWay: true",
    "powerOff: a, cut: , loss: ",
  ];
  const text = `name: x
duration: 9s
faults: [${entries.map((entry) => `{ at: 1s, ${entry} }`).join()}]
random: { every: 5s, choose: [{ slow: node/random, loss: 1%, rate: 1mbit, for: 1s }] }`;
  const faults = [
    ...entries.map((entry, at) => ({ key: entry.split(":")[0], path: ["faults", at], seed: at })),
    { key: "slow", path: ["random", "choose", 0], seed: 9, chosen: "node-2" },
  ].map((fault) => ({ ...fault, name: "f a", atMs: 1_000 }));
  expect(repeatedFaults(migrate(text, { faults })).map(({ seed, faults }) => [seed, ...faults])).toEqual([
    [0, { type: "delay", target: "store/follower", delayMs: 1_000 }],
    [0, { type: "loss", target: "store/follower", lossPercent: 5 }],
    [1, { type: "io-fault", target: "store-1", delayMs: 200, error: "full" }],
    [2, { type: "stress", target: "node-1", cpus: 2 }],
    [3, { type: "clock-skew", target: "scheduler-1", skewMs: -300_000 }],
    [4, { type: "partition", target: "a", from: "b", oneWay: true }],
    [5, { type: "power-off", target: "a" }],
    [9, { type: "loss", target: "node-2", lossPercent: 1 }],
    [9, { type: "bandwidth", target: "node-2", rateBits: 1e6 }],
  ]);
});
