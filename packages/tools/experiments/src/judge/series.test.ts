import type { Bounds } from "../experiment.js";
import type { RequestRecord } from "../record.js";
import { Findings } from "./findings.js";
import { isBeyondBounds, judgeSeries } from "./series.js";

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
  judgeSeries({ name: "p", calls: callsOf(text) }, "probe", bounds, found);
  expect(found.violations.map(({ check }) => check)).toEqual(violated);
});

it("aborts only when the rest of the run cannot make up for the failures", () => {
  expect([20, 19].map((planned) => isBeyondBounds(callsOf("xx"), { availabilityPercentMin: 90 }, planned))).toEqual([false, true]);
});
