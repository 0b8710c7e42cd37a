import { Findings } from "./findings.js";
import { doubtSwaps } from "./refused-swaps.js";

// One cas each second, of which "x" is refused. The fault lasts from 4 s to 5 s.
it.each([
  ["....xxx.xx", 0, 0],
  ["....xxxxxx", 1, 0],
  [".xxxxxxxxx", 0, 1],
  ["....x", 0, 0],
  ["....xxxxxxxxxxxx.", 1, 0],
  [".xxxxxxxxxxxxxxx.", 0, 0],
])("judges %s", (outcomes, inconclusive, notChecked) => {
  const operations = [...outcomes].map((letter) => ({ f: "cas", outcome: letter === "." ? "ok" : "fail" }));
  const calls = operations.map((_, at) => ({ atMs: at * 1_000, tookMs: 1 }));
  const found = new Findings();
  doubtSwaps("c", operations as never, calls, { spans: [{ name: "f", fromMs: 4_000, untilMs: 5_000 }], firstMs: 4_000 }, found, 5_000);
  expect([found.inconclusive.length, found.notChecked.length]).toEqual([inconclusive, notChecked]);
});
