import { readPageAssets } from "../drivers/report-files.js";
import { parseExperiment } from "../file/parse-experiment.js";
import type { CounterCall, ExperimentRecord, History, WatchedChange, WatchRecord, WriteOutcome } from "../record.js";
import { causesOf } from "../report/causes.js";
import { compareRuns } from "../report/compare.js";
import type { Outcome } from "../report/report.js";
import { reportForms } from "../report/report-forms.js";
import { checkHistory } from "./check-history.js";
import { judge } from "./judge.js";

/** A value's resourceVersion is ten times the value, unless a test says otherwise. */
const write = (atMs: number, value: number, outcome: WriteOutcome = "acknowledged", resourceVersion = value * 10): CounterCall => ({
  type: "write",
  atMs,
  endMs: atMs + 1,
  value,
  outcome,
  ...(outcome === "acknowledged" && { resourceVersion }),
});
const read = (atMs: number, value: number, endMs = atMs + 1): CounterCall => ({
  type: "read",
  atMs,
  endMs,
  state: { value, resourceVersion: value * 10 },
});
const change = (value: number, atMs = 90_000): WatchedChange => ({ atMs, key: "a", value, resourceVersion: value * 10 });
const watch = (fromVersion: number, untilVersion: number, ...values: number[]): WatchRecord => ({
  fromVersion,
  untilVersion,
  changes: values.map((value) => change(value)),
});
const history = (calls: readonly CounterCall[], finalValue: number, watches: readonly WatchRecord[] = []): History => ({
  calls: new Map([["a", calls]]),
  watches,
  stoppedMs: 20_000,
  final: { atMs: 30_000, values: new Map([["a", finalValue]]) },
});
const breaches = (...args: Parameters<typeof history>): string[] => checkHistory(history(...args)).map(({ text }) => text);

describe("a history", () => {
  test("is correct if a write with an unknown outcome was applied, applied late, or never", () => {
    expect(breaches([write(0, 1), write(2, 2, "unknown"), read(4, 1), read(6, 2), write(8, 3)], 3)).toEqual([]);
    expect(breaches([write(0, 1), write(2, 2, "unknown"), read(4, 1), write(6, 2)], 2)).toEqual([]);
    expect(breaches([write(0, 1, "unknown"), write(2, 1, "conflict"), read(4, 1)], 1)).toEqual([]);
  });

  test("is correct if a write with an unknown outcome was applied after the last LIST", () => {
    expect(breaches([write(0, 1), write(2, 2, "unknown")], 1, [watch(0, 20, 1, 2)])).toEqual([]);
  });

  test("is correct if a read that overlaps a write returns the old value", () => {
    expect(breaches([write(2, 1), read(2.5, 0, 9)], 1)).toEqual([]);
  });

  test("names a lost write as lost, and blames neither the read nor the watch", () => {
    expect(breaches([write(0, 1), write(2, 2), read(4, 1)], 1, [watch(0, 30, 1)])).toEqual([
      "a: the acknowledged write of 2 was lost: the object holds 1 after the run",
    ]);
    expect(breaches([write(0, 1, "acknowledged", 5), read(2, 0), write(4, 1)], 1, [watch(0, 10, 1)])).toEqual([
      "a: the acknowledged write of 1 was lost: a later read returned 0, and 1 was written again",
    ]);
  });

  test.each<[string, CounterCall[]]>([
    ["a stale read returned 0 after the write of 1 had completed", [write(0, 1), read(2, 0)]],
    ["a stale read returned 0 after the write of 1 had completed", [write(0, 1, "unknown"), read(2, 1), read(4, 0)]],
    ["more than one update from 0 to 1 succeeded", [write(0, 1), write(0, 1)]],
    ["more than one update from 0 to 1 succeeded", [write(0, 1, "unknown"), read(2, 1), write(4, 1)]],
    ["the object held 1, but every write of that value until then was refused", [write(0, 1, "conflict"), read(2, 1)]],
    ["the object held 1, but no client wrote that value", [read(2, 1)]],
    ["2 has resourceVersion 5, but the earlier 1 has 10", [write(0, 1), write(2, 2, "acknowledged", 5)]],
    ["a read did not find the object", [{ type: "read", atMs: 0, endMs: 1 }]],
  ])("is wrong if %s", (text, calls) => {
    expect(breaches(calls, 2)).toEqual([expect.stringContaining(text)]);
  });

  test("excuses a watch only for the changes that a relist skipped", () => {
    const calls = [1, 2, 3, 4, 5].map((value) => write(value * 2, value));
    expect(breaches(calls, 5, [watch(0, 10, 1), watch(30, 50, 4, 5)])).toEqual([]);
    expect(breaches(calls, 5, [watch(0, 20, 2), watch(30, 50, 5)])).toEqual([
      "a: a watch missed the change to 1 (resourceVersion 10)",
      "a: a watch missed the change to 4 (resourceVersion 40)",
    ]);
    expect(breaches(calls, 5, [watch(30, 50, 5, 4)])).toEqual(["a: a watch delivered resourceVersion 40 after 50"]);
  });
});

describe("the verdict", () => {
  const calls = [write(999, 1), write(999, 1, "conflict"), read(2_000, 1), write(11_999, 2)];
  const record = (changes: Partial<ExperimentRecord> = {}): ExperimentRecord => ({
    seed: 7,
    startedAt: "2026-01-01T00:00:00.000Z",
    endedMs: 20_000,
    healedMs: 21_000,
    problems: [],
    faultsInjected: 2,
    workloadsChecked: 1,
    workloadsSkipped: [],
    requests: [
      {
        name: "default/web",
        calls: [
          { atMs: 1_000, tookMs: 5 },
          { atMs: 11_000, tookMs: 2_000, error: "</script><b>" },
          { atMs: 14_000, tookMs: 4 },
        ],
      },
    ],
    history: history(calls, 2, [watch(0, 20, 1, 2)]),
    timeline: [
      { atMs: 2_000, subject: "store-1", text: "killed", isFault: true },
      { atMs: 10_000, subject: "store-2", text: "killed", isFault: true },
      { atMs: 10_900, subject: "store-3", text: "leads", isFault: false },
      { atMs: 20_000, subject: "store-2", text: "started", isFault: false },
    ],
    ...changes,
  });
  const bounds = { healedWithinMs: 1_000 };
  const experiment = parseExperiment({ name: "x.yaml", text: "name: Leader lost\nduration: 20s\nload: { writes: {} }" });
  const reports = (outcome: Omit<Outcome, "experiment">): Record<string, string> =>
    Object.fromEntries([...reportForms].map(([extension, { format }]) => [extension, format({ experiment, ...outcome }, readPageAssets)]));

  test("names each violation with what had happened since the last fault", () => {
    const verdict = judge(record(), { ...bounds, failedRequestsMax: 0, writeGapMsMax: 5_000 });
    expect(verdict).toMatchObject({ result: "FAILED", passed: false });
    expect(verdict.violations.map(({ text }) => text)).toEqual([
      "no write was acknowledged for 11.0 s; at most 5.0 s are allowed",
      '1 of 3 requests to default/web failed, first with "</script><b>"; at most 0 may fail',
    ]);
    // The gap began before the fault that prolonged it; the failure came after it.
    expect(verdict.violations.map(({ causes }) => causes.map(({ atMs }) => atMs))).toEqual([
      [2_000, 10_000, 10_900],
      [10_000, 10_900],
    ]);
    expect(verdict.requests[0]).toMatchObject({ failed: 1, longestOutageMs: 2_000 });
  });

  test("names a fault that began while the failed request was in flight", () => {
    const timeline = [1_000, 5_000, 6_000].map((atMs) => ({ atMs, subject: "pod/web", text: "killed", isFault: true }));
    const calls = [
      { atMs: 0, tookMs: 900 },
      { atMs: 4_500, tookMs: 600, error: "socket hang up" },
    ];
    const { violations } = judge(record({ timeline, requests: [{ name: "web", calls }] }), { ...bounds, failedRequestsMax: 0 });
    expect(violations.map(({ causes }) => causes.map(({ atMs }) => atMs))).toEqual([[1_000, 5_000]]);
  });

  test("also names the faults that began together with the last one, or were still in effect", () => {
    const entry = (atMs: number, subject: string) => ({ atMs, subject, text: "paused", isFault: true });
    const span = (name: string, fromMs: number, untilMs: number) => ({
      name: `pause ${name}`,
      fromMs,
      untilMs,
      path: [name],
      key: "pause",
      atMs: 0,
      seed: 1,
    });
    const timeline = [entry(1_000, "ended"), entry(2_000, "active"), entry(9_900, "one"), entry(10_000, "other")];
    const faults = [span("ended", 1_010, 3_000), span("active", 2_010, 20_000)];
    const { violations } = judge(record({ timeline, faults }), { ...bounds, failedRequestsMax: 0 });
    expect(violations.map(({ causes }) => causes.map(({ subject }) => subject))).toEqual([["active", "one", "other"]]);
  });

  test("shows a client's hang although no operation failed, and counts the operations before the load apart", () => {
    const add = ['{"type":"invoke","f":"add","value":1}', '{"type":"ok"}'];
    const lines = [...add, ...add, '{"type":"invoke","f":"read"}', '{"type":"ok","value":2}'];
    const hung = record({
      stoppedMs: 8_000,
      clients: [{ name: "db", model: "counter", lines, timesMs: [-20, -10, 2_000, 7_000, 7_010, 7_020] }],
    });
    const text = reports({ record: hung, verdict: judge(hung, bounds) })[".txt"];
    expect(text).toMatch(
      /client db: 2, 0 failed, longest outage 5.0 s.*\n {2}add: 1, 0 failed, longest outage 5.0 s \(no response\)\n {2}read: 1, 0 failed\n/,
    );
    expect(text).toContain("2 acknowledged writes, 0 with unknown outcome, 1 read (with 1 operation before the load began)");
  });

  test("is compared with another by its faults, whatever names their pods were given", () => {
    const outcomeOf = (name: string, delayMs = 1): Outcome => {
      const observed = [{ fault: { type: "delay", target: "node-1", delayMs } as const, hits: delayMs }];
      const one = record({ faults: [{ name, observed, fromMs: 1_000, untilMs: 2_000, path: ["a"], key: "kill", atMs: 1_000, seed: 1 }] });
      return { experiment, record: one, verdict: judge(one, bounds) };
    };
    const differences = (...names: string[]) =>
      compareRuns(names.map((name) => outcomeOf(name))).filter(([label]) => label?.startsWith("fault at"));
    expect(differences("kill pod/web-8g46l", "kill pod/web-x4dks")).toEqual([]);
    expect(compareRuns([outcomeOf("delay", 10), outcomeOf("delay", 400)]).at(-1)).toEqual([
      "effect at 1.0 s",
      expect.stringContaining("10 ms"),
      expect.stringContaining("400 ms"),
    ]);
    expect(differences("kill pod/db-0", "kill pod/db-1")).toEqual([["fault at 1.0 s", "kill pod/db-0", "kill pod/db-1"]]);
  });

  test("is PASSED without bounds, and says what it did not check", () => {
    expect(judge(record({ workloadsSkipped: ["pod a/b"] }), bounds)).toMatchObject({
      result: "PASSED",
      passed: true,
      healedAfterMs: 1_000,
      notChecked: [expect.stringContaining("outages of requests to default/web, API writes"), expect.stringContaining("pod a/b")],
    });
  });

  test("counts a write gap in full when it outlasts the run", () => {
    const late = record({ endedMs: 13_000, healedMs: 13_000, history: { ...history(calls, 2), stoppedMs: 29_000 } });
    expect(judge(late, bounds).writes?.longestGapMs).toBe(17_000);
  });

  test("is FAILED if recovery comes late or never, and judges the history all the same", () => {
    expect(judge(record({ healedMs: 22_000 }), bounds).violations).toMatchObject([
      { text: "recovery took 2.0 s; at most 1.0 s are allowed" },
    ]);
    const { final: _, ...unfinished } = history([...calls, read(15_000, 1)], 2);
    expect(
      judge(record({ healedMs: undefined, problems: [{ code: "unhealthy", text: "store-1 is down" }], history: unfinished }), bounds)
        .violations,
    ).toMatchObject([
      { text: "a: a stale read returned 1 after the write of 2 had completed" },
      { text: "not healthy 1.0 s after the end: store-1 is down" },
    ]);
  });

  test.each<[string, Partial<ExperimentRecord>]>([
    ["was not injected", { doubts: [{ code: "fault-not-injected", text: "a fault was not injected" }] }],
    ["no write was acknowledged", { history: history([write(0, 1, "unknown")], 0) }],
    ["reads were not checked", { history: history([write(0, 1), write(0, 1, "conflict")], 1, [watch(0, 10, 1)]) }],
    ["preconditions were not checked", { history: history([write(0, 1), read(2, 1)], 1, [watch(0, 10, 1)]) }],
    ["watches were not checked", { history: history(calls, 2, [watch(20, 20)]) }],
  ])("is INCONCLUSIVE, in every report, when: %s", (reason, changes) => {
    const verdict = judge(record(changes), bounds);
    expect(verdict).toMatchObject({ result: "INCONCLUSIVE", passed: false, inconclusive: [expect.stringContaining(reason)] });
    const written = reports({ record: record(changes), verdict });
    for (const text of Object.values(written)) {
      expect(text).toContain("INCONCLUSIVE");
      expect(text).toContain(reason);
      expect(text).not.toContain("PASSED");
    }
    expect(written[".xml"]).toContain('failures="0" errors="1"');
  });

  test("has a JUnit case for the preconditions, and one for each bound and check", () => {
    const verdict = judge(record(), { ...bounds, failedRequestsMax: 0, recoveryMsMax: 5_000, writeGapMsMax: 20_000 });
    const xml = reports({ record: record(), verdict })[".xml"] ?? "";
    expect(xml).toContain('tests="6" failures="1" errors="1"');
    expect(Array.from(xml.matchAll(/<testcase .* name="Leader lost: (.*)">\n\s*<([\w-]+)/g), (match) => match.slice(1))).toEqual([
      ["preconditions", "system-out"],
      ["requests to default/web: availability", "failure"],
      ["requests to default/web: longest outage", "error"],
      ["API writes: longest gap", "system-out"],
      ["API writes: consistency violations", "system-out"],
      ["cluster: healthy after the end", "system-out"],
    ]);
  });

  test("is written to reports in which users' text stays text", () => {
    const logged = record({ containerLogs: [{ name: "pod/web/web", timesMs: [1], lines: ["</script><b>"] }] });
    const written = reports({ record: logged, verdict: judge(logged, { ...bounds, failedRequestsMax: 0 }) });
    expect(written[".txt"]).toContain("FAILED: Leader lost (repeat with --seed 7)");
    expect(written[".xml"]).toContain('failures="1"');
    for (const extension of [".html", ".xml"]) expect(written[extension]).not.toContain("</script><b>");
  });

  test("is written to reports that Lenj recognizes as its own, unlike other files", () => {
    const written = reports({ record: record(), verdict: judge(record(), bounds) });
    const others = [
      '{ "name": "x", "duration": "9s" }',
      "null",
      "notes\n\nPASSED: exam\n",
      "<!doctype html>\n<title>Tests: passed</title>",
      '<?xml version="1.0"?>\n<testsuite name="a" tests="1" time="1">\n',
    ];
    for (const [extension, { isReport }] of reportForms) {
      expect(isReport(written[extension] ?? "")).toBe(true);
      expect(others.filter(isReport)).toEqual([]);
    }
  });

  test.each([
    [".txt", "\nwell again 0.0 s after the end\n\nPASSED: x\n"],
    [".txt", "\n\n   3.0 s  BROKEN: not well 60.0 s after the end: x\n\nFAILED: x (again with the same choices: --seed 7)\n"],
    [
      ".json",
      '{ "name": "x", "seed": 7, "startedAt": "", "durationMs": 1, "passed": true, "violations": [], "requests": [], "timeline": [] }',
    ],
    [
      ".xml",
      '<?xml version="1.0" encoding="UTF-8"?>\n<testsuite name="x" tests="1" failures="0">\n  <testcase classname="lenj.experiment" name="x">',
    ],
  ])("recognizes a %s report of an earlier release", (extension, text) => {
    expect(reportForms.get(extension)?.isReport(text)).toBe(true);
  });
});

test("names a later fault among the causes, however many entries follow it", () => {
  const entry = (atMs: number, subject: string, isFault = false) => ({ atMs, subject, text: "", isFault });
  const timeline = [
    entry(1, "delay", true),
    entry(2, "power", true),
    ...Array.from({ length: 30 }, (_, index) => entry(3 + index, "noise")),
  ];
  expect(causesOf({ atMs: 0, untilMs: 99 }, { timeline }).flatMap(({ subject, isFault }) => (isFault ? subject : []))).toEqual([
    "delay",
    "power",
  ]);
});
