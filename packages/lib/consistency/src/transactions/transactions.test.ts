import { SeededRandom } from "@lenj/base";
import { checkConsistency, drawCycle, type Isolation, isolationLevels, type Operation, parseHistory } from "../index.js";
import { simulateTransactions } from "../testing/simulate-transactions.js";
import type { Step } from "./steps.js";

const check = (lines: string[], isolation?: Isolation) =>
  checkConsistency(parseHistory(lines, "list-append"), "list-append", { isolation });

type State = Readonly<Record<string, readonly unknown[]>>;
const stepsOf = ({ value }: Operation) => value as Step[];
const apply = (state: State, [f, key, element]: Step): State => (f === "r" ? state : { ...state, [key]: [...(state[key] ?? []), element] });

/** The levels by the states that a transaction may read, with no graph. Source: Crooks et al., "Seeing is Believing" (2017). */
function mayCommit(operation: Operation, states: readonly State[], isolation: Isolation): boolean {
  const [steps, latest] = [stepsOf(operation), states.at(-1) as State];
  const written = steps.flatMap(([f, key]) => (f === "append" ? key : []));
  const fits = (state: State, at: number): boolean => {
    const [f, key, list] = steps[at] as Step;
    if (f !== "r" || operation.outcome !== "ok") return true;
    const before = steps.slice(0, at);
    const base = before.some(([g, other]) => g === "append" && other === key) ? latest : state;
    return String(before.reduce(apply, base)[key] ?? []) === String(list ?? []);
  };
  if (isolation === "read-committed") return steps.every((_, at) => states.some((state) => fits(state, at)));
  const snapshots =
    isolation === "snapshot-isolation" ? states.filter((state) => written.every((key) => state[key] === latest[key])) : [latest];
  return snapshots.some((state) => steps.every((_, at) => fits(state, at)));
}

/** Tries every order of the commits. */
function hasOrder(left: readonly Operation[], states: readonly State[], isolation: Isolation): boolean {
  const deadline = Math.min(...left.filter(({ outcome }) => outcome === "ok").map(({ completed }) => completed));
  if (!Number.isFinite(deadline)) return true;
  return left.some(
    (one) =>
      one.outcome !== "fail" &&
      (isolation !== "strict-serializable" || one.invoked < deadline) &&
      mayCommit(one, states, isolation) &&
      hasOrder(
        left.filter((other) => other !== one),
        [...states, stepsOf(one).reduce(apply, states.at(-1) as State)],
        isolation,
      ),
  );
}

it.each(isolationLevels)("judges %s as an exhaustive search does", (isolation) => {
  const runs = Number(process.env["LENJ_HISTORIES"] ?? 3_000);
  const wrong: number[] = [];
  let violated = 0;
  for (let seed = 0; seed < runs; seed++) {
    const random = new SeededRandom(seed);
    const lines = simulateTransactions(
      {
        transactions: 3 + random.below(5),
        processes: 2 + random.below(3),
        keys: 1 + random.below(4),
        lengthMax: 100,
        conflicts: (["none", "writes", "all"] as const)[seed % 3] ?? "none",
        unknownPercent: random.below(20),
        buggyPercent: random.below(60),
      },
      random,
    );
    const isValid = hasOrder(parseHistory(lines, "list-append").operations, [{}], isolation);
    if ((check(lines, isolation).anomalies.length === 0) !== isValid) wrong.push(seed);
    if (!isValid) violated++;
  }
  expect(wrong).toEqual([]);
  expect(Math.min(violated, runs - violated)).toBeGreaterThan(runs / 10);
});

/** "x+1 y=2,3; x= fail": transactions that all overlap, or with " > " follow each other. */
function historyOf(text: string): string[] {
  return text.split(" > ").flatMap((group) => {
    const calls = group.split("; ").map((call, process) => {
      const value = call.split(" ").flatMap((word) => {
        const [, key, sign, rest = ""] = /^(\w)([+=])(.*)/.exec(word) ?? [];
        return key === undefined ? [] : [sign === "+" ? ["append", key, Number(rest)] : ["r", key, JSON.parse(`[${rest}]`)]];
      });
      return { process, f: "txn", value, type: /fail|info/.exec(call)?.[0] ?? "ok" };
    });
    return [...calls.map((call) => ({ ...call, type: "invoke" })), ...calls].map((line) => JSON.stringify(line));
  });
}

it.each<[string, Isolation, string]>([
  ["G0", "read-committed", "x+1 y+1; x+2 y+2; x=1,2 y=2,1"],
  ["G1a", "read-committed", "x+1 fail; x=1"],
  ["G1b", "read-committed", "x+1 x+2; x=1"],
  ["G1c", "read-committed", "x+1 y=1; y+1 x=1"],
  ["internal", "read-committed", "x+1 x="],
  ["incompatible order", "read-committed", "x+1; x+2; x=1; x=2"],
  ["unexpected value", "read-committed", "x+1; x=1,1"],
  ["lost update", "snapshot-isolation", "x= x+1; x= x+2"],
  ["G-single", "snapshot-isolation", "x+1 y+1; x= y=1"],
  ["G-nonadjacent", "snapshot-isolation", "x+1; y+1; x=1 y=; x= y=1"],
  ["G-nonadjacent", "snapshot-isolation", "x= y+1 z+1; y= x+1 z+2"],
  ["G2-item", "serializable", "x= y+1; y= x+1"],
  ["real-time cycle", "strict-serializable", "x+1 > x="],
])("finds %s from %s on in %s", (kind, weakest, text) => {
  const kinds = (isolation: Isolation) => check(historyOf(text), isolation).anomalies.map((anomaly) => anomaly.kind);
  expect(kinds(weakest)).toContain(kind);
  const at = isolationLevels.indexOf(weakest);
  expect(isolationLevels.map((level) => kinds(level).length > 0)).toEqual(isolationLevels.map((_, other) => other >= at));
});

it("draws the shortest cycle of a tangle", () => {
  const { anomalies } = check(historyOf("a= b+1; b= c+1 d=; c= a+1; d+1 c="), "serializable");
  expect(anomalies.flatMap(drawCycle)).toEqual([
    '┌─▶ line 2: r "b" [], append "c" 1, r "d" []',
    '│   ▼ rw: read key "d" without 1, which the next appended',
    '│   line 4: append "d" 1, r "c" []',
    '└──── rw: read key "c" without 1, which the next appended',
  ]);
});

it.each([
  [historyOf("x+1; x="), "nothing was checked"],
  [historyOf("x+1 fail > x+1"), 'line 3: 1 was already appended to key "x"'],
  [['{"type":"invoke","f":"txn","value":[["w","x",1]]}'], 'line 1: the "value" of txn must be'],
  [['{"type":"invoke","f":"txn","value":[["r","x",null]]}', '{"type":"ok","value":[]}'], "line 2: a completed txn must repeat its steps"],
])("is inconclusive for %j", (lines, reason) =>
  expect(check(lines)).toEqual({ anomalies: [], inconclusive: expect.arrayContaining([expect.stringContaining(reason)]) }),
);

it.each([
  ["all", "strict-serializable"],
  ["writes", "snapshot-isolation"],
] as const)("decides a long history of a sound store that guards %s", (conflicts, isolation) => {
  const shape = { transactions: 20_000, processes: 20, keys: 20, lengthMax: 32, conflicts, unknownPercent: 1, buggyPercent: 0 };
  expect(check(simulateTransactions(shape, new SeededRandom(7)), isolation)).toEqual({ anomalies: [], inconclusive: [] });
});
