import type { ExperimentRecord } from "../record.js";
import { withHeldUpChecks } from "./exec-path.js";

it("does not count the timeout of a check in a pod that a paused kubelet let through late", () => {
  const faults = [{ fromMs: 0, untilMs: 6_000, observed: [{ fault: { type: "pause", target: "node-2/kubelet" } }] }];
  const calls = [3_000, 7_000].map((atMs) => ({ atMs, tookMs: 4_000, error: "no response within 4 s", isTimeout: true }));
  const series = withHeldUpChecks({ name: "p", isInPod: true, calls }, { faults } as unknown as ExperimentRecord);
  expect(series.calls.map(({ isUnobserved }) => isUnobserved)).toEqual([true, undefined]);
});
