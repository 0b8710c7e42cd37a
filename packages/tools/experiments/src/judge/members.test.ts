import type { ClientRecord } from "../record.js";
import { BlindTime } from "./blind-time.js";
import { judgeClient } from "./clients.js";

type Call = readonly [atMs: number, process: string, result: "ok" | "fail" | readonly number[], tookMs?: number];

/** Each write adds its own time. */
function judgeCalls(calls: readonly Call[], more: Partial<ClientRecord> = {}) {
  const sorted = calls.toSorted(([one], [other]) => one - other);
  const entries = sorted.flatMap(([atMs, process, result, tookMs = 1]) => {
    const call = typeof result === "string" ? { f: "add", value: atMs } : { f: "read" };
    const end = typeof result === "string" ? { type: result } : { type: "ok", value: result };
    return [{ type: "invoke", ...call, member: process !== "service" }, end].map((line, index) => ({
      atMs: atMs + index * tookMs,
      line: JSON.stringify({ process, ...line }),
    }));
  });
  entries.sort((one, other) => one.atMs - other.atMs);
  const client: ClientRecord = {
    name: "db",
    model: "set",
    lines: entries.map(({ line }) => line),
    timesMs: entries.map(({ atMs }) => atMs),
    ...more,
  };
  const watch = { blind: new BlindTime(), countedUntilMs: 9_000, stoppedMs: 9_000 };
  const { checks, figures } = judgeClient(client, {}, watch, { endedMs: 8_000, healedMs: 8_000 }, () => false);
  return { figures, checks, findings: checks.flatMap(({ findings = [] }) => findings.map(({ text }) => text)) };
}

const writes = (process: string, fromMs: number, untilMs: number, result: "ok" | "fail" = "ok"): Call[] =>
  Array.from({ length: Math.floor((untilMs - fromMs) / 500) + 1 }, (_, index) => [fromMs + index * 500, process, result]);
const valuesOf = (calls: readonly Call[]) => calls.flatMap(([atMs, , result]) => (result === "ok" ? atMs : []));
const readBack = (calls: readonly Call[]): Call[] => [...calls, [10_000, "service", valuesOf(calls)]];

it("finds the time in which two members have acknowledged writes", () => {
  const { figures, findings } = judgeCalls(readBack([...writes("a", -500, 5_000), ...writes("b", 3_100, 7_100)]));
  expect(figures).toMatchObject({ twoPrimariesMs: 1_899, successorMs: 3_101 });
  expect(findings).toEqual([expect.stringContaining("two primaries for 1.9 s: a and b")]);
});

it.each([
  ["a handover", [...writes("a", -500, 3_000), ...writes("b", 3_100, 7_100)], 0],
  ["a primary that comes back", [...writes("a", -500, 1_000), ...writes("b", 2_100, 4_100), ...writes("a", 5_000, 7_000)], 0],
  ["a store whose members all write", [...writes("a", -500, 5_000), ...writes("b", -400, 5_100)], undefined],
])("does not take %s for two primaries", (_, calls, expected) => {
  const { figures, findings } = judgeCalls(readBack(calls));
  expect([figures.twoPrimariesMs, findings]).toEqual([expected, []]);
});

it("counts an old primary that commits slowly, but not the time in which it is frozen", () => {
  const overlapOf = (...old: Call[]) =>
    judgeCalls(readBack([...writes("a", -500, 0), ...old, ...writes("b", 1_100, 8_100)])).figures.twoPrimariesMs;
  expect(overlapOf(...[500, 2_000, 3_500, 5_000, 6_500].map((atMs): Call => [atMs, "a", "ok", 1_450]))).toBe(6_500 - 1_950);
  expect(overlapOf([500, "a", "ok", 6_000], [6_700, "a", "ok"])).toBe(200);
});

it("sees a successor only in another member, also among members that all accept writes", () => {
  const successorOf = (calls: Call[], more = {}) => judgeCalls(readBack(calls), more).figures.successorMs;
  expect(successorOf([...writes("a", -500, 1_000), ...writes("a", 5_000, 7_000)])).toBeNull();
  const all = [...writes("a", -500, 5_000), ...writes("b", -400, 5_100)];
  const leaders = [
    ["b", -900],
    ["a", -300],
    ["b", 2_000],
    ["a", 2_100],
  ].map(([member, atMs]) => ({ member, atMs }));
  expect([0, 2, 4].map((count) => successorOf(all, { leaders: leaders.slice(0, count) }))).toEqual([undefined, null, 2_000]);
});

it("does not count a replica's refusals as failures", () => {
  const { figures } = judgeCalls(readBack([...writes("service", -500, 8_500), ...writes("b", -400, 7_100, "fail")]));
  expect(figures).toMatchObject({ failed: 0, longestOutageMs: 0 });
});

it("takes the store's read for what is lost, and names the member that differs from it", () => {
  const kept = [-500, 4_000];
  const calls: Call[] = [
    ...writes("a", -500, 500),
    [4_000, "b", "ok"],
    [9_500, "a", [-500, 0, 500]],
    [9_600, "b", kept],
    [10_000, "service", kept],
  ];
  const { figures, findings } = judgeCalls(calls);
  expect(figures).toMatchObject({
    lossWindowMs: 500,
    members: [
      { name: "a", acknowledged: 3, lost: 2 },
      { name: "b", acknowledged: 1, lost: 0 },
    ],
  });
  expect(findings).toEqual([
    expect.stringContaining("2 lost writes"),
    "client db: members diverged: member a lacks 1 acknowledged write, and has 2 that the store lacks",
  ]);
});

it("reports the commits that the last read of a list lacks, although the history is serializable", () => {
  const calls = [
    [1_000, ["append", "x", 1]],
    [2_000, ["append", "x", 2]],
    [2_500, ["r", "x", [1, 2]]],
    [8_000, ["append", "x", 3]],
    [10_000, ["r", "x", [1]]],
  ] as const;
  const lines = calls.flatMap(([, step]) => ["invoke", "ok"].map((type) => JSON.stringify({ type, f: "txn", value: [step] })));
  const timesMs = calls.flatMap(([atMs]) => [atMs, atMs + 1]);
  const { figures, findings } = judgeCalls([], { model: "list-append", isolation: "serializable", lines, timesMs });
  expect(figures).toMatchObject({ isReadBack: true, lostWrites: [{ value: [["append", "x", 2]] }] });
  expect(findings).toEqual([expect.stringContaining('1 lost write: the last read of key "x" lacks the committed 2')]);
});

it.each([true, false, undefined])("follows the user's checker, which says %s", (isValid) => {
  const checked = { text: "why", ...(isValid !== undefined && { isValid }) };
  const { checks } = judgeCalls(writes("service", 0, 500), { model: "custom", checked });
  expect(checks.filter(({ expected }) => expected !== undefined).map(({ isMet }) => isMet)).toEqual([true, isValid]);
});
