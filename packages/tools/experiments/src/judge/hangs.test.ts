import { Findings } from "./findings.js";
import { judgeSeries } from "./series.js";

/** A server whose timers keep running during its pause, which begins at 10 s. */
function judge(latenciesMs: readonly number[], pauseMs: number, recoveryMsMax: number, everyMs = 100): string {
  const resumed = (atMs: number): number => (atMs < 10_000 ? atMs : Math.max(atMs, 10_000 + pauseMs));
  const calls = Array.from({ length: 30_000 / everyMs }, (_, index) => {
    const atMs = index * everyMs;
    return { atMs, tookMs: resumed(resumed(atMs) + Number(latenciesMs[index % latenciesMs.length])) - atMs };
  });
  const found = new Findings();
  const spans = [{ name: "pause", fromMs: 10_000, untilMs: 10_000 + pauseMs }];
  judgeSeries({ name: "p", everyMs, calls }, "probe", { recoveryMsMax }, found, { spans, firstMs: 10_000 });
  return found.violations.length > 0 ? "FAILED" : found.inconclusive.length > 0 ? "INCONCLUSIVE" : "PASSED";
}

describe.each([[[5]], [[2_000]], [[5_000]], [[5, 5, 5, 3_000]], [[1_000, 1_700, 2_900]]])(
  "a service that responds in %j ms",
  (latenciesMs) => {
    it.each([1_600, 2_500, 8_000])("has an outage as long as its pause of %d ms", (pauseMs) => {
      expect([-500, 500].map((slackMs) => judge(latenciesMs, pauseMs, pauseMs + slackMs))).toEqual(["FAILED", "PASSED"]);
    });

    it("has none without a pause", () => expect(judge(latenciesMs, 0, 1_000)).toBe("PASSED"));
  },
);

it("sees a hang that is shorter than one early response", () => {
  expect(judge([4_000, ...Array(299).fill(5)], 2_000, 1_000)).toBe("FAILED");
});

it("cannot judge a silence that was usual before the fault", () => {
  expect(judge([5, 5, 5, 5, 3_100, 3_100, 3_100, 3_100], 0, 1_500, 1_000)).toBe("INCONCLUSIVE");
});

it.each([
  [[5], 900, 300, "INCONCLUSIVE"],
  [[5], 900, 950, "PASSED"],
  [[5], 200, 100, "PASSED"],
  [[5, 600, 600, 600, 600, 600], 0, 300, "PASSED"],
])("with responses in %j ms, a pause of %d ms and a recovery of %d ms is %s", (latenciesMs, pauseMs, recoveryMsMax, verdict) => {
  expect(judge(latenciesMs, pauseMs, recoveryMsMax)).toBe(verdict);
});
