import { deriveClusterOptions } from "./cluster-options.js";
import { runClusterSimulation } from "./cluster-simulation.js";
import type { ClusterBug } from "./seeded-bugs/cluster-bug.js";
import { clusterBugs } from "./seeded-bugs/cluster-bugs.js";

/** A part of a run: `npm run sim -- --cluster --seeds 10` has them whole. */
const quick = (seed: number) => ({ ...deriveClusterOptions(seed), nodes: 2, apiServers: 1, chaosMs: 30_000 });

const short = (seed: number) => ({ ...quick(seed), chaosMs: 10_000 });

describe("runClusterSimulation()", () => {
  it.each([1, 2])(
    "keeps every promise on seed %i",
    async (seed) => {
      const { violation, story } = await runClusterSimulation(quick(seed));
      expect({ violation, story }).toEqual({ violation: undefined, story: [] });
    },
    120_000,
  );

  it("brings scenarios to their end, and leaves nothing of those that are called off", async () => {
    const { violation, story, judged } = await runClusterSimulation({ ...quick(3), hasScenarios: true, chaosMs: 60_000 });
    expect({ violation, story }).toEqual({ violation: undefined, story: [] });
    expect(judged["Scenarios"]).toBeGreaterThan(10);
  }, 120_000);

  it("repeats scenarios write by write whose controllers load modules or would use cryptography", async () => {
    const scenarios = [
      "certificate request",
      "legacy token",
      "root certificate",
      "policy",
      "tainted device",
      "attributes class",
      "snapshot",
    ];
    const options = { ...quick(9), tenants: 0, hasScenarios: true, scenarios, chaosMs: 60_000 };
    const [first, second] = [await runClusterSimulation(options), await runClusterSimulation(options)];
    expect({ violation: first.violation, story: first.story }).toEqual({ violation: undefined, story: [] });
    expect(first.judged["Scenarios"]).toBeGreaterThan(10);
    expect(second.traceHash).toBe(first.traceHash);
  }, 120_000);

  it.each([
    ["lost-certificate", "(certificate request) was not signed"],
    ["blind-taint", "(tainted device) has not lost its pod"],
  ])(
    "notices %s by a scenario that does not come to its end",
    async (name, lack) => {
      const bug = clusterBugs.find((one) => one.name === name);
      let violation: string | undefined;
      // In half of the seeds the scenario is called off in the end.
      for (let seed = 1; seed <= 10 && violation === undefined; seed += 1)
        ({ violation } = await runClusterSimulation(deriveClusterOptions(seed), { ...(bug !== undefined && { bug }) }));
      expect(violation).toContain(lack);
    },
    120_000,
  );

  it.each([
    ["two-leaders", "Completions", 1],
    ["lost-update", "Lost update", 2],
    ["forced-deletion", "Last word", 1],
    ["second-run", "Runs", 1],
  ])(
    "notices %s by its rule %s, and tells what led to it",
    async (name, rule, seed) => {
      const bug = clusterBugs.find((one) => one.name === name);
      const run = (at: number) => runClusterSimulation(deriveClusterOptions(at), { ...(bug !== undefined && { bug }) });
      let outcome = await run(seed);
      // With some seeds another rule meets what came of the bug first; which those are changes with every write that a component spares.
      for (let next = seed + 1; next < seed + 20 && !outcome.violation?.startsWith(rule); next += 1) outcome = await run(next);
      expect(outcome.violation).toMatch(new RegExp(`^${rule}: `));
      expect(outcome.story.indexOf("In the end:")).toBeGreaterThan(0);
    },
    120_000,
  );

  it.each(["equal-bytes", "blind-retry"])(
    "finds the seeded bug %s in the histories of competing writers, and nothing with the real retry",
    async (name) => {
      const bug = clusterBugs.find((one) => one.name === name) as ClusterBug;
      const options = (seed: number) => ({ ...quick(seed), hasScenarios: false, ...bug.options });
      let seed = 0;
      let violation: string | undefined;
      while (seed < 8 && violation?.startsWith("Linearizability") !== true)
        ({ violation } = await runClusterSimulation(options(++seed), { bug }));
      expect(violation).toMatch(/^Linearizability: no order of these requests/);
      const real = await runClusterSimulation(options(seed));
      expect(real.violation).toBeUndefined();
      expect(real.judged["Linearizability"]).toBeGreaterThan(50);
    },
    120_000,
  );

  it("repeats a seed write by write", async () => {
    const [first, second] = [await runClusterSimulation(short(4)), await runClusterSimulation(short(4))];
    expect(second.traceHash).toBe(first.traceHash);
  }, 120_000);
});
