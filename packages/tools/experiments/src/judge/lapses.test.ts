import { SeededRandom } from "@lenj/base";
import { Findings } from "./findings.js";
import { doubtLapses, silenceOf } from "./lapses.js";

/** One call every 50 ms for 30 s, by default a read. A fault lasts from 5 s to 6 s. */
function judge(callAt: (atMs: number) => object | false, bounds = {}) {
  const calls = Array.from({ length: 600 }, (_, at) => ({ atMs: at * 50, tookMs: 1, f: "read", key: "a", process: 0, ...callAt(at * 50) }));
  const found = new Findings();
  doubtLapses("db", calls as never, bounds, found, { spans: [{ name: "kill", fromMs: 5_000, untilMs: 6_000 }], firstMs: 5_000 });
  return [found.inconclusive.length, found.notChecked.length];
}

it.each([
  [{ f: "add" }, 5_000, Infinity, {}, [1, 0]],
  [{ f: "add" }, 5_000, 15_000, { recoveryMsMax: 5_000 }, [1, 0]],
  [{ f: "add" }, 5_000, 15_000, { availabilityPercentMin: 90 }, [1, 0]],
  [{ f: "add" }, 5_000, 9_000, { recoveryMsMax: 5_000 }, [0, 0]],
  [{ f: "add" }, 5_000, 15_000, {}, [0, 0]],
  [{ f: "add" }, 2_000, Infinity, {}, [0, 1]],
  [{ f: "add" }, 12_000, Infinity, {}, [1, 0]],
  [{ key: "b" }, 5_000, Infinity, {}, [1, 0]],
  [{ process: 1 }, 5_000, Infinity, {}, [0, 1]],
])("judges %j, which is missing from %d to %d ms, with %j", (call, fromMs, untilMs, bounds, counts) => {
  expect(judge((atMs) => atMs % 100 === 0 && (atMs < fromMs || atMs >= untilMs) && call, bounds)).toEqual(counts);
});

it("accepts rare operations, and keys that a client replaces", () => {
  const [random, bounds] = [new SeededRandom(1), { recoveryMsMax: 1_000 }];
  for (let run = 0; run < 100; run++) expect(judge(() => random.next() < 0.05 && { f: "add" }, bounds)).toEqual([0, 0]);
  expect(judge((atMs) => ({ key: Math.floor(atMs / 1_000) }), bounds)).toEqual([0, 0]);
});

it.each([
  [0, 0],
  [5_200, 1],
  [15_000, 1],
  [30_000, 0],
])("has doubts about a silence of 4 s from %d ms, with a kill at 5 s: %d", (fromMs, count) => {
  const calls = [fromMs, fromMs + 4_000].map((atMs) => ({ atMs, tookMs: 1 }));
  const disturbances = { spans: [{ name: "kill", fromMs: 5_000, untilMs: 5_050 }], firstMs: 5_000, countedUntilMs: 30_000 };
  expect(silenceOf("db", calls, { recoveryMsMax: 3_000 }, disturbances)).toHaveLength(count);
});
