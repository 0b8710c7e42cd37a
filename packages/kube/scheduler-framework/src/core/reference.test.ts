// Random clusters on which the scheduler and the plain rules have to agree: which nodes refuse a pod and why, what each plugin
// scores, and so where the pod goes. LENJ_CLUSTERS asks for more of them, LENJ_SEED for others.
import { defaultPlugins } from "../plugins/index.js";
import { comparePlacements } from "../testing/reference/compare.js";

const count = Number(process.env["LENJ_CLUSTERS"] ?? 100);
const first = Number(process.env["LENJ_SEED"] ?? 1);

it("places pods, and reports why, as the plain rules do", () => {
  let ranked = 0;
  for (let seed = first; seed < first + count; seed++)
    for (const { pod, plain, own, chosen, isRanked, best, report } of comparePlacements(seed, defaultPlugins)) {
      const about = { seed, pod: pod.metadata?.name };
      expect({ ...about, ...own }).toEqual({ ...about, ...plain });
      ranked += isRanked ? 1 : 0;
      expect(best.length === 0 ? chosen === undefined : best.includes(chosen ?? "")).toBe(true);
      expect(report.feasible[0]?.node).toBe(chosen);
      if (plain.problem === undefined) expect(report.rejectedCount).toBe(Object.keys(plain.refused).length);
      if (plain.problem === undefined) for (const { node, plugin } of report.rejected) expect(plain.refused[node]).toHaveProperty(plugin);
      if (report.feasibleCount < 2) continue;
      for (const [plugin, byNode] of Object.entries(plain.scores))
        expect(report.feasible.map(({ scores }) => scores[report.scorers.indexOf(plugin)] ?? 0)).toEqual(
          report.feasible.map(({ node }) => byNode[node]),
        );
      const totalOf = (node: string): number => Object.values(plain.scores).reduce((sum, byNode) => sum + (byNode[node] ?? 0), 0);
      const totals = Object.keys(plain.scores["NodeResourcesFit"] ?? {}).map(totalOf);
      expect(report.feasible.map(({ node }) => totalOf(node))).toEqual(totals.sort((a, b) => b - a).slice(0, 10));
    }
  // Both ways to decide were asked.
  expect(ranked).toBeGreaterThan(0);
});
