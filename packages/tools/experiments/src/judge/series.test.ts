import type { Bounds } from "../experiment.js";
import type { RequestRecord } from "../record.js";
import { Findings } from "./findings.js";
import { countRareFailures, findRelapse, hasSettled, heldUntilMs, longestOutage, longestStall } from "./outages.js";
import { isBeyondBounds, judgeProbe, judgeSeries } from "./series.js";

/** One call each second: "." succeeds, "x" fails at once, "t" times out. */
const callsOf = (text: string): RequestRecord[] =>
  [...text].map((letter, index) => ({
    atMs: index * 1_000,
    tookMs: letter === "t" ? 900 : 10,
    ...(letter !== "." && { error: letter, isTimeout: letter === "t" }),
  }));

it.each<[string, Bounds, string[]]>([
  ["x".padEnd(1_000, "."), { availabilityPercentMin: 99.9 }, []],
  ["x".padEnd(999, "."), { availabilityPercentMin: 99.9 }, ["probe p: availability"]],
  [".x.xx.", { recoveryMsMax: 2_000 }, []],
  [".x.xx.", { recoveryMsMax: 1_999 }, ["probe p: longest outage"]],
  ["...t", { latencyMsMax: { p50: 10, p90: 500 } }, ["probe p: p90 latency"]],
  ["...x", { latencyMsMax: { p99: 10 } }, []],
])("judges series %#", (text, bounds, violated) => {
  const found = new Findings();
  judgeSeries({ name: "p", calls: callsOf(text) }, "probe", bounds, found, { spans: [], firstMs: Number.POSITIVE_INFINITY });
  expect(found.violations.map(({ check }) => check)).toEqual(violated);
});

it.each([
  ["....", "inconclusive"],
  [".x..", "inconclusive"],
  [".xx.", "violations"],
  [".t..", "violations"],
] as const)("with checks a second apart, %s and a recovery bound of 500 ms has %s", (text, kind) => {
  const found = new Findings();
  judgeSeries({ name: "p", everyMs: 1_000, calls: callsOf(text) }, "probe", { recoveryMsMax: 500 }, found, { spans: [], firstMs: 0 });
  expect([found[kind].length, found.inconclusive.length + found.violations.length]).toEqual([1, 1]);
});

it.each([
  [6_000, 1],
  [10_000, 0],
])("with checks 5 s apart, doubts that one failure is a recovery within %d ms %d times", (recoveryMsMax, count) => {
  const found = new Findings();
  const calls = callsOf(".x..").map((call) => ({ ...call, atMs: call.atMs * 5 }));
  judgeSeries({ name: "p", everyMs: 5_000, calls }, "probe", { recoveryMsMax }, found, { spans: [], firstMs: 500 });
  expect([found.violations.length, found.inconclusive.length]).toEqual([0, count]);
});

it("counts a hang as an outage, unless calls are always that slow", () => {
  const outageOf = (tookMs: (atMs: number) => number): number => {
    const calls = Array.from({ length: 20 }, (_, index) => ({ atMs: index * 1_000, tookMs: tookMs(index * 1_000) }));
    return judgeSeries({ name: "p", calls }, "probe", {}, new Findings(), { spans: [], firstMs: 5_000 }).longestOutageMs;
  };
  expect([outageOf((atMs) => (atMs >= 5_000 && atMs < 13_000 ? 13_000 - atMs : 10)), outageOf(() => 3_000)]).toEqual([8_000, 0]);
});

it("counts a hang that begins with the load", () => {
  const calls = Array.from({ length: 20 }, (_, index) => ({ atMs: index * 1_000, tookMs: Math.max(10, 8_000 - index * 1_000) }));
  expect(judgeSeries({ name: "p", calls }, "probe", {}, new Findings(), { spans: [], firstMs: 0 }).longestOutageMs).toBe(8_000);
});

it("ends an outage with the first answer, whatever the timeout", () => {
  const outageOf = (callAt: (atMs: number) => Omit<RequestRecord, "atMs">): number =>
    longestOutage(Array.from({ length: 100 }, (_, index) => ({ atMs: index * 100, ...callAt(index * 100) }))).tookMs;
  const timedOut = { tookMs: 5_000, error: "timeout" };
  // Requests are lost for 2 s; a server is paused for 7 s, and then answers those that still wait.
  expect(outageOf((atMs) => (atMs < 2_000 ? timedOut : { tookMs: 10 }))).toBe(2_010);
  expect(outageOf((atMs) => (atMs <= 2_000 ? timedOut : { tookMs: Math.max(10, 7_000 - atMs) }))).toBe(7_000);
});

it("does not let the successes during a long recovery dilute the failures", () => {
  const found = new Findings();
  const disturbances = { spans: [], firstMs: 0, countedUntilMs: 3_000 };
  judgeSeries({ name: "p", calls: callsOf("..xxxx".padEnd(30, ".")) }, "probe", { availabilityPercentMin: 50 }, found, disturbances);
  expect(found.violations.map(({ text }) => text)).toEqual([expect.stringMatching(/^4 of 6 .*after 5.0 s do not count/)]);
});

it.each([
  [{ availabilityPercentMin: 90 }, 0],
  [{ failedRequestsMax: 4 }, 1],
])("judges one failure in ten, which continues long after the end, by %j", (bounds, count) => {
  const found = new Findings();
  judgeSeries({ name: "p", calls: callsOf(".........x".repeat(5)) }, "probe", bounds, found, {
    spans: [],
    firstMs: 0,
    countedUntilMs: 9_000,
  });
  expect(found.violations).toHaveLength(count);
});

it("aborts only when the rest of the run cannot make up for the failures", () => {
  expect([20, 19].map((planned) => isBeyondBounds(callsOf("xx"), { availabilityPercentMin: 90 }, planned))).toEqual([false, true]);
});

it.each([
  ["..xx..........", 2_000],
  ["..xx.x.x.x.x.x.....", 9_000],
  ["..xx.x.....x.....x.", 2_000],
  // Its failures are not the fault's.
  ["x.xx.x.x.x.x.x.....", 2_000],
])("counts the failures that linger after a fault from 2 s to 4 s: %s", (text, outageMs) => {
  const disturbances = { spans: [{ name: "f", fromMs: 2_000, untilMs: 4_000 }], firstMs: 2_000 };
  expect(judgeSeries({ name: "p", calls: callsOf(text) }, "probe", {}, new Findings(), disturbances).longestOutageMs).toBe(outageMs);
});

describe("with a recovery bound of 3 s, ten calls a second of which a third fail", () => {
  const kill = { name: "kill", fromMs: 4_000, untilMs: 4_200 };
  const span = (name: string, from: number, until: number) => ({ name, fromMs: from * 1_000, untilMs: until * 1_000 });
  const pauses = [6, 8, 10, 12].map((at) => span("pause", at, at + 0.1));

  it.each([
    ["long after a kill", [11, 17], [kill], "FAILED"],
    ["briefly, long after a kill", [11, 13], [kill], "PASSED"],
    ["after a kill, during a step", [4, 15], [span("sleep", 3, 18), kill], "INCONCLUSIVE"],
    ["long after a kill, during a later step", [11, 17], [kill, span("sleep", 5, 18)], "INCONCLUSIVE"],
    ["after a kill, between other faults", [4, 14], [kill, ...pauses], "INCONCLUSIVE"],
    [
      "since a long fault began, and after a kill",
      [3, 15],
      [span("delay", 3, 18), { ...kill, fromMs: 6_000, untilMs: 6_200 }],
      "INCONCLUSIVE",
    ],
    ["since before a kill, during a step", [1, 15], [span("sleep", 3, 18), kill], "INCONCLUSIVE"],
    ["briefly after a kill, during a step", [4, 6], [span("sleep", 3, 18), kill], "PASSED"],
    ["for exactly the time of a later fault", [10, 20], [kill, span("pause", 10, 20)], "not checked"],
  ])("%s", (_, [from = 0, until = 0], spans, expected) => {
    const calls = Array.from({ length: 300 }, (_, index) => ({
      atMs: index * 100,
      tookMs: 5,
      ...(index >= from * 10 && index < until * 10 && index % 3 === 0 && { error: "status 500" }),
    }));
    const found = new Findings();
    judgeSeries({ name: "w", calls }, "requests", { recoveryMsMax: 3_000 }, found, { spans, firstMs: 3_000 });
    const lists = { FAILED: found.violations, INCONCLUSIVE: found.inconclusive, "not checked": found.notChecked };
    expect(Object.entries(lists).find(([, list]) => list.length > 0)?.[0] ?? "PASSED").toBe(expected);
  });
});

it.each([
  ["one dead endpoint", "....x..x...x..x......", [4], 1],
  ["one failure for each of three kills", "....x....x....x......", [4, 9, 14], 0],
])("doubts a recovery within 3 s if checks are a second apart: %s", (_, text, kills, count) => {
  const found = new Findings();
  const spans = kills.map((at) => ({ name: "kill", fromMs: at * 1_000 - 100, untilMs: at * 1_000 }));
  judgeSeries({ name: "p", everyMs: 1_000, calls: callsOf(text) }, "probe", { recoveryMsMax: 3_000 }, found, { spans, firstMs: 3_900 });
  expect([found.violations.length, found.inconclusive.length]).toEqual([0, count]);
});

describe("one dead endpoint of three since a step at 40 s", () => {
  const judge = (early: string, bounds: Bounds, last?: Partial<RequestRecord>) => {
    const calls = callsOf(early.padEnd(40, ".") + "x..".repeat(5) + "x.".repeat(5)).map((call, at) => ({
      ...call,
      ...(at === 39 && last),
    }));
    const found = new Findings();
    const spans = [{ name: "s", fromMs: 40_000, untilMs: 54_500 }];
    judgeSeries({ name: "p", calls }, "requests", bounds, found, { spans, firstMs: 40_000 });
    return found;
  };
  const recovery = { recoveryMsMax: 5_000 };

  it.each(["", "xx.x"])("fails if the early failures %j had long stopped", (early) =>
    expect(judge(early, recovery).violations).toHaveLength(1),
  );

  it("fails if a call that was in flight at the step failed", () =>
    expect(judge("", recovery, { tookMs: 1_500, error: "reset" }).violations).toHaveLength(1));

  it.each([recovery, {}])("is inconclusive with %j if calls were failing before", (bounds) =>
    expect(judge("x...".repeat(10), bounds)).toMatchObject({
      violations: [],
      inconclusive: [expect.stringContaining("but 10 of 40 had failed before")],
    }),
  );

  it("is inconclusive if far fewer calls were failing before, although only their share is bounded", () =>
    expect(judge(`${".".repeat(30)}x`, { availabilityPercentMin: 50 }).inconclusive).toEqual([
      expect.stringContaining("but only 1 of 40"),
    ]));

  it("is not checked if calls were failing before, and only their share is bounded", () =>
    expect(judge("x...".repeat(10), { availabilityPercentMin: 50 })).toMatchObject({
      violations: [],
      inconclusive: [],
      notChecked: [expect.stringContaining("intermittent failures")],
    }));
});

it("counts a client's blocked calls as an outage, but not its own pauses", () => {
  expect(longestStall(callsOf(".xxt.")).tookMs).toBe(2_910);
  expect(longestStall([...callsOf(".x"), { atMs: 60_000, tookMs: 5 }]).tookMs).toBe(15);
  expect(longestStall([{ atMs: 0, tookMs: 7_000 }])).toEqual({ atMs: 0, tookMs: 7_000 });
  expect(longestStall([{ atMs: 0, tookMs: 7_000 }, ...callsOf("........")]).tookMs).toBe(10);
});

describe("an outage from 1 s to 10 s", () => {
  const disturbances = { spans: [{ name: "f", fromMs: 1_000, untilMs: 10_000 }], firstMs: 1_000 };
  const outageOf = (calls: RequestRecord[], kind: "client" | "requests") =>
    judgeSeries({ name: "a", calls }, kind, {}, new Findings(), disturbances).longestOutageMs;

  it.each([300, 1_000, 4_000, 5_000, 8_000, 30_000])("lasts 9 s for a client with a timeout of %d ms", (timeoutMs) => {
    const calls: RequestRecord[] = [{ atMs: 0, tookMs: 10 }];
    let atMs = 1_000;
    for (; atMs + timeoutMs < 10_000; atMs += timeoutMs) calls.push({ atMs, tookMs: timeoutMs, error: "timeout", isTimeout: true });
    calls.push({ atMs, tookMs: 10_000 - atMs });
    expect([outageOf(calls, "client"), longestStall(calls).tookMs]).toEqual([9_000, 9_000]);
  });

  it("lasts 9 s for requests that are refused at first, and then wait", () => {
    const waiting = [5, 6, 7, 8, 9, 10].map((at) => ({ atMs: at * 1_000, tookMs: 10_000 - at * 1_000 }));
    expect(outageOf([...callsOf(".xxxx"), ...waiting], "requests")).toBe(9_000);
  });
});

it.each([
  ["waits for 20 s", [20_000, 100], 29_900],
  ["always takes 20 s", [20_000, 19_000], -Infinity],
  ["is a little slow once", [1_500, 100], -Infinity],
])("dates a recovery by the answer to a check at 10 s that %s", (_, [first = 0, second = 0], untilMs) => {
  const calls = [
    { atMs: 10_000, tookMs: first },
    { atMs: 10_000 + first, tookMs: second },
  ];
  expect(heldUntilMs(calls, { fromMs: 10_000, untilMs: 12_000 }, 1_000)).toBe(untilMs);
});

it.each([
  ["x..xxxx.....", undefined],
  ["x..xx...xx.....", { atMs: 8_000, isOutlasted: false }],
  ["x..xx...xx..........", { atMs: 8_000, isOutlasted: true }],
])("finds the relapse in %s after a fault that ended at 3 s", (text, expected) =>
  expect(findRelapse(callsOf(text), 3_000)).toEqual(expected),
);

it("does not prolong an outage by the rare errors that a service had before", () => {
  const fails = (index: number) => index % 35 === 0 || (index >= 102 && index < 122);
  const calls = Array.from({ length: 400 }, (_, index) => ({ atMs: 50 * index, tookMs: 1, ...(fails(index) && { error: "x" }) }));
  const disturbances = { spans: [{ name: "f", fromMs: 5_100, untilMs: 5_100 }], firstMs: 5_100 };
  expect(judgeSeries({ name: "p", calls }, "probe", {}, new Findings(), disturbances).longestOutageMs).toBe(1_000);
});

it("takes successes for a recovery only when they cannot be chance", () => {
  const oneOfThree = "..x".repeat(10);
  expect(["xxxx.", "x..x..", oneOfThree + ".".repeat(10), oneOfThree + ".".repeat(30)].map((text) => hasSettled(callsOf(text)))).toEqual([
    true,
    true,
    false,
    true,
  ]);
});

it.each([
  [`x.x${".".repeat(30)}x`, 1],
  [`${".".repeat(30)}x${".".repeat(80)}x`, 2],
  [`${".".repeat(29)}x${".".repeat(29)}x`, 0],
  [`${".".repeat(30)}xx`, 0],
  [`${".".repeat(30)}${"x.........".repeat(10)}`, 0],
])("counts failures as rare only after a recovery, and below 5%%: %s", (text, count) => {
  expect(countRareFailures(callsOf(text))).toBe(count);
});

it.each([
  ["..", [expect.stringContaining("the last check of probe p was before the first fault")]],
  ["...", []],
])("does not pass a probe that ended before a fault at 2 s: %s", (text, inconclusive) => {
  const found = new Findings();
  judgeSeries({ name: "p", calls: callsOf(text) }, "probe", {}, found, {
    spans: [{ name: "f", fromMs: 2_000, untilMs: 4_000 }],
    firstMs: 2_000,
  });
  expect(found.inconclusive).toEqual(inconclusive);
});

it.each([
  [".uu.......", 80, "PASSED"],
  [".uuu......", 80, "INCONCLUSIVE"],
  [".uuxx.....", 80, "INCONCLUSIVE"],
  [".uuxxx....", 80, "FAILED"],
])("fails a probe only for the checks that ran: %s at %d%% is %s", (text, availabilityPercentMin, result) => {
  const found = new Findings();
  const calls = callsOf(text).map((call) => ({ ...call, isUnobserved: call.error === "u" }));
  const { unobserved } = judgeProbe({ name: "p", calls }, { availabilityPercentMin }, found, { spans: [], firstMs: 500 });
  expect(unobserved).toBe(result === "PASSED" ? undefined : text.split("u").length - 1);
  expect(found.measurements[0]?.isMet).toBe({ PASSED: true, FAILED: false }[result]);
  expect(found.violations.length > 0 ? "FAILED" : found.inconclusive.length > 0 ? "INCONCLUSIVE" : "PASSED").toBe(result);
});

it.each([
  ["...xxx", 1],
  ["..xxx.", 0],
])("a probe with the checks %s leaves %d doubts about a longer recovery bound", (text, count) => {
  const found = new Findings();
  judgeSeries({ name: "p", calls: callsOf(text) }, "probe", { recoveryMsMax: 10_000 }, found, { spans: [], firstMs: 1_500 });
  expect(found.inconclusive).toHaveLength(count);
});
