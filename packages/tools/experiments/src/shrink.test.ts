import { SeededRandom } from "@lenj/base";
import { parseExperiment } from "./file/parse-experiment.js";
import { planFaults } from "./schedule.js";
import { minimize, withFaults } from "./shrink.js";

it("finds exactly the faults that a failure needs, and tries no subset twice", async () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const items = Array.from({ length: 1 + random.below(40) }, (_, index) => index);
    const needed = items.filter(() => random.below(12) === 0);
    const tried: string[] = [];
    const kept = await minimize(items, async (subset) => tried.push(subset.join()) > 0 && needed.every((item) => subset.includes(item)));
    expect(kept).toEqual(needed);
    expect(new Set(tried).size).toBe(tried.length);
    if (needed.length === 1) expect(tried.length).toBeLessThanOrEqual(2 * Math.ceil(Math.log2(items.length)) + 1);
  }
});

it("writes drawn faults with their times, seeds and chosen targets", () => {
  const file = { name: "x", text: "name: 'no'\nduration: 3s\nrandom: { every: 1250ms, choose: [{ pause: { pods: a=b }, for: 1s }] }" };
  const planned = planFaults(parseExperiment(file), new SeededRandom(1));
  const records = planned
    .slice(1)
    .map((one, index) => ({ ...one, name: "", fromMs: 0, untilMs: 0, ...(index > 0 && { chosen: "pod/default/db-1" }) }));
  const shrunk = parseExperiment({ name: "y", text: withFaults(file, records, 3_000) });
  expect(planFaults(shrunk, new SeededRandom(2))).toMatchObject([
    { ...planned[1], path: ["faults", 0] },
    { atMs: 2_500, target: "pod/default/db-1", forMs: 1_000, seed: planned[2]?.seed },
  ]);
});

it("keeps the arguments of a command as they were typed", () => {
  const file = { name: "x", text: "name: x\nduration: 5s\nsteps: [{ at: 1s, run: [echo, 1.10, yes, 0755, 5] }]" };
  for (const text of [file.text, withFaults(file, [], 5_000)])
    expect(JSON.stringify(parseExperiment({ name: "x", text }).steps)).toContain('["echo","1.10","yes","0755","5"]');
});
