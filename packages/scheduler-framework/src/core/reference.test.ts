// Random clusters on which the scheduler and the plain rules have to agree: which nodes refuse a pod and why, what each plugin
// scores, and so where the pod goes. LENJ_CLUSTERS asks for more of them, LENJ_SEED for others.
import { defaultPlugins } from "../plugins/index.js";
import { comparePlacements } from "../testing/reference/compare.js";

const count = Number(process.env["LENJ_CLUSTERS"] ?? 100);
const first = Number(process.env["LENJ_SEED"] ?? 1);

it("places pods as the plain rules do", () => {
  let ranked = 0;
  for (let seed = first; seed < first + count; seed++)
    for (const { pod, plain, own, chosen, isRanked, best } of comparePlacements(seed, defaultPlugins)) {
      const about = { seed, pod: pod.metadata?.name };
      expect({ ...about, ...own }).toEqual({ ...about, ...plain });
      ranked += isRanked ? 1 : 0;
      expect(best.length === 0 ? chosen === undefined : best.includes(chosen ?? "")).toBe(true);
    }
  // Both ways to decide were asked.
  expect(ranked).toBeGreaterThan(0);
});
