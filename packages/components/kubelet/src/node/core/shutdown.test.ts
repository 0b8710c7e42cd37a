import { periodsOf, planShutdown } from "./shutdown.js";

const pods = [undefined, -5, 99, 100, 2_000_001_000].map((priority) => ({
  pod: { metadata: { name: String(priority) }, spec: { containers: [], ...(priority !== undefined && { priority }) } },
}));
const plan = (periods: Parameters<typeof planShutdown>[0]) =>
  planShutdown(periods, pods).map((group) => [group.graceSeconds, group.pods.map(({ pod }) => pod.metadata.name).join()]);

describe("planShutdown()", () => {
  it("gives critical pods the last part of the whole time", () => {
    expect(plan(periodsOf({ totalMs: 30_000, criticalMs: 10_000 }))).toEqual([
      [20, "undefined,-5,99,100"],
      [10, "2000001000"],
    ]);
    expect(plan(periodsOf({ totalMs: 0, criticalMs: 0 }))).toEqual([]);
  });

  it("gives each pod the time of the next lower priority that has one, and none to groups without pods", () => {
    const periods = [100, 0, 1_000].map((priority) => ({ priority, graceSeconds: priority / 10 + 1 }));
    expect(plan(periods)).toEqual([
      [1, "undefined,-5,99"],
      [11, "100"],
      [101, "2000001000"],
    ]);
  });
});
