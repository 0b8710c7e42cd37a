import { parseExperiment } from "../file/parse-experiment.js";
import type { RequestRecord } from "../record.js";
import { measureImpacts } from "../report/impacts.js";
import { suiteForms } from "./forms.js";
import { isSuite, planSuite } from "./plan-suite.js";
import { rowsOf, type SuiteRun, summarizeRun } from "./table.js";

const head = `name: db
load:
  stores: [{ kind: redis, address: "db:6379", members: app=db }]
`;
const planOf = (source: string, overrides?: Record<string, string>) =>
  planSuite({ name: "s.yaml", text: source }, (text) => parseExperiment({ name: "s.yaml", text, source }), overrides);
const plan = (rest: string, overrides?: Record<string, string>) => planOf(head + rest, overrides);
const experimentsOf = (rest: string) => plan(rest).map(({ text }) => parseExperiment({ name: "s.yaml", text }));

describe("a suite's file", () => {
  it("needs only a store with members", () => {
    expect(isSuite({ name: "s.yaml", text: head })).toBe(true);
    expect(isSuite({ name: "s.yaml", text: `${head}duration: 1s` })).toBe(false);
    const faults = experimentsOf("").map(({ name, faults: [fault] }) => [
      name,
      fault?.key,
      fault?.pods?.role,
      fault?.pods?.isNode,
      fault?.forMs,
    ]);
    expect(faults).toEqual([
      ["db: kill", "kill", "primary", undefined, undefined],
      ["db: power-off", "power-off", "primary", true, 45_000],
      ["db: partition-node", "partition", "primary", true, 45_000],
      ["db: isolate-pod", "partition", "primary", undefined, 45_000],
      ["db: pause", "pause", "primary", undefined, 45_000],
    ]);
  });

  it("has a case for each combination and fault, and keeps a value as it was typed", () => {
    const rest = `variables: { note: "a: 'b' #c" }
matrix: { version: [1.10, 2], mode: [on] }
setup: [{ run: [echo, $(version), $(mode), $(note), $(date)] }]
faults: [kill, { name: slow, delay: node-1, latency: 5ms }]`;
    expect(plan(rest).map(({ setting, fault }) => `${setting} ${fault}`)).toEqual(
      ["1.10", "2"].flatMap((version) => ["kill", "slow"].map((fault) => `version=${version}, mode=on ${fault}`)),
    );
    expect(experimentsOf(rest)[1]).toMatchObject({
      setup: [{ argv: ["echo", "1.10", "on", "a: 'b' #c", "$(date)"] }],
      faults: [{ key: "delay", atMs: 3_000 }],
    });
    expect(plan(rest, { version: "3" }).map(({ setting }) => setting)).toEqual(["version=3, mode=on", "version=3, mode=on"]);
  });

  it("runs each fault until five seconds after its end", () => {
    const rest = "for: 20s\nfaults: [kill, pause, { name: long, pause: node-1, at: 10s, for: 1m }, { name: open, pause: node-1 }]";
    expect(experimentsOf(rest).map(({ durationMs }) => durationMs)).toEqual([13_000, 28_000, 75_000, 28_000]);
  });

  it.each([
    ["matrix: { a: [1] }", "s.yaml:4: matrix.a is not used"],
    ["matrix: { a: 1 }", "must be a list"],
    ["faults: [kil]", "one of the standard faults"],
    ["faults: [{ kill: store-1 }]", "needs a `name`"],
    ["faults: [kill, kill]", "the name of another fault"],
    ["repeat: 0", "s.yaml:4:"],
  ])("refuses %s", (rest, message) => expect(() => plan(rest)).toThrow(message));

  it("names the user's line for a mistake in a fault", () => {
    const source = `${head}repeat: 2\nfaults:\n  - kill\n  - { name: a, pause: node-1, fro: 1s }`;
    expect(() => planOf(source)).toThrow(/^s\.yaml:7: .*fro/);
  });

  it.each([
    [head.replace("app=db", "{ app: db }"), /^s\.yaml:3: load.stores\[0\].members must be a string, is a mapping$/],
    [head.replace("members", "member"), /^s\.yaml:3: [^\n]*member\b[^\n]*$/],
    [head.replace(", members: app=db", ""), /need an entry of load.stores with `members`$/],
    [`${head}faults: [{ kill: { pods: app=db } }]`, /needs a `name`/],
    [`${head}for: $(t)\nmatrix: { t: [1s, soon] }`, /^s\.yaml:4: for must be .*\nThis is in the setting t=soon\.$/],
  ])("is recognized in spite of a mistake, which is named once: %#", (text, message) => {
    expect(isSuite({ name: "s.yaml", text })).toBe(true);
    expect(() => planOf(text)).toThrow(message);
  });

  it("takes variables in its own keys", () => {
    const rest = "for: $(t)s\nrepeat: $(t)\nmatrix: { t: [1, 2] }\nfaults: [pause]";
    expect(plan(rest).map(({ repeat }) => repeat)).toEqual([1, 2]);
    expect(experimentsOf(rest).map(({ faults }) => faults[0]?.forMs)).toEqual([1_000, 2_000]);
  });
});

describe("a suite's table", () => {
  const run = (figures: Partial<NonNullable<SuiteRun["figures"]>>): SuiteRun => ({
    setting: "a=<b>",
    fault: "kill",
    result: figures.lostCommits ? "FAILED" : "PASSED",
    findings: figures.lostCommits ? ["lost"] : [],
    report: "runs/1.html",
    notChecked: ["recovery of db"],
    tookMs: 1,
    figures: {
      outage: "none",
      isInexact: false,
      laterOutageMs: 0,
      lostCommits: 0,
      lossWindowMs: 0,
      twoPrimariesMs: 0,
      ...figures,
    },
  });
  const runs = [
    ...[1_000, 9_000, 2_000].map((ms) => run({ failover: ms, outage: ms })),
    run({ failover: "none", outage: 50_000, afterFaultMs: 5_000, lostCommits: 7, lossWindowMs: 400 }),
    run({ failover: "none", outage: "never ended", isInexact: true }),
  ];

  it("does not let a median hide a loss, or a failover that never happened", () => {
    expect(rowsOf(runs).map(({ cells }) => cells.slice(2))).toEqual([
      [
        "2.0 s (1.0 to 9.0); none in 2 of 5",
        "5.5 s (1.0 to 50.0); never ended in 1 of 5; 5.0 s of it after the fault in 1 of 5",
        "7 in 1 of 5",
        "0.4 s",
        "none",
        "4 PASSED, 1 FAILED; inexact times in 1 of 5",
      ],
    ]);
  });

  it("does not average a run without an outage into the others", () => {
    expect(rowsOf([run({}), run({ outage: 4_000 })])[0]?.cells[3]).toBe("4.0 s; none in 1 of 2");
  });

  /** A write every 100 ms, and a pause from 2 s to 6 s. */
  function cellsOf(callAt: (atMs: number) => Partial<RequestRecord> | undefined, client = {}, record = {}) {
    const faults = [{ name: "pause", fromMs: 2_000, untilMs: 6_000 }];
    const calls = Array.from({ length: 120 }, (_, index) => index * 100).flatMap((atMs) =>
      callAt(atMs) === undefined ? [] : { atMs, tookMs: 1, ...callAt(atMs) },
    );
    const impacts = measureImpacts(faults, [
      { subject: "client db (add)", calls },
      { subject: "probe other", calls: [{ atMs: 2_000, tookMs: 9_000, error: "down" }] },
    ]);
    const verdict = { result: "PASSED", violations: [], inconclusive: [], reasons: [], impacts, faults, clients: [client] };
    return rowsOf([{ ...run({}), ...summarizeRun({ verdict, record } as never) }])[0]?.cells;
  }
  const outageOf = (callAt: Parameters<typeof cellsOf>[0]) => cellsOf(callAt)?.[3];
  const outUntil3s = (ms: number) => (ms >= 2_000 && ms < 3_000 ? { error: "timeout" } : {});

  it.each([
    ["an outage without a failover", outUntil3s, null, ["none", "1.0 s"]],
    ["a failover without an outage", () => ({}), 3_500, ["1.5 s", "none"]],
    ["a failover that waited for the end of the fault", outUntil3s, 6_100, ["only after the fault", "1.0 s"]],
    ["a store without a primary", outUntil3s, undefined, ["-", "1.0 s"]],
  ])("shows %s", (_, callAt, successorMs, cells) => expect(cellsOf(callAt, { successorMs })?.slice(2, 4)).toEqual(cells));

  it("marks the times of a busy host, or of a fault that was slow to take effect", () => {
    const verdictOf = (fromMs: number) => cellsOf(outUntil3s, {}, { blind: [{ cause: "saturation", fromMs, untilMs: 9_000 }] })?.at(-1);
    expect([2_500, 4_000].map(verdictOf)).toEqual(["PASSED; inexact times", "PASSED"]);
    expect(cellsOf(outUntil3s, {}, { faults: [{ onsetMs: 900 }] })?.at(-1)).toBe("PASSED; inexact times");
  });

  it("does not take the end of a fault for a recovery, although the answered write was sent before it", () => {
    const failed = { error: "timeout" };
    expect(outageOf((ms) => (ms < 2_000 || ms > 6_000 ? {} : ms < 5_200 ? failed : ms === 5_200 ? { tookMs: 810 } : undefined))).toBe(
      "4.0 s; 0.0 s of it after the fault",
    );
  });

  it("keeps an outage that the end of the fault causes apart", () => {
    expect(outageOf((ms) => (ms === 2_000 || (ms >= 6_000 && ms < 9_000) ? { error: "timeout" } : {}))).toBe("0.1 s; 2.9 s again later");
  });

  it.each([...suiteForms])("is recognized in its own %s report", (extension, { format, isReport }) => {
    for (const some of [runs, []]) expect(isReport(format({ name: "db", runs: some, planned: 5 }, String, ""))).toBe(true);
    expect(format({ name: "db", runs, planned: 5 }, String, "")).toContain("recovery of db");
    expect(format({ name: "db", runs, planned: 5 }, String, "").includes("<b>")).toBe([".json", ".txt"].includes(extension));
  });

  it("is an error for CI until all runs are over", () => {
    expect(suiteForms.get(".xml")?.format({ name: "db", runs: runs.slice(0, 1), planned: 2 }, String, "")).toContain('errors="1"');
  });
});
