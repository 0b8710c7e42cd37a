import type { Step } from "../experiment.js";
import { findEmptiedWorkloads } from "./shrunk-workloads.js";

const scale = { type: "scale", workload: "deploy/a", namespace: "shop", replicas: 0 };

it.each([
  ["deployment", [3], 0, [], 1],
  ["deployment", [3], 0, [scale], 0],
  ["deployment", [3], 0, [{ type: "apply" }], 0],
  ["deployment", [3], 1, [], 0],
  ["deployment", [3], 3, [], 0],
  ["daemonset", [3], 0, [{ type: "apply" }], 1],
  ["daemonset", [], 0, [{ type: "apply" }], 1],
])("judges a %s that went from %j to %d pods with the steps %j", (kind, earlier, desired, steps, doubts) => {
  const at = (count: number) => ({ name: `${kind} shop/a`, uid: "1", ready: count, desired: count, hasSpec: true });
  const found = findEmptiedWorkloads(earlier.map(at), [at(desired)], { steps: steps as Step[], probes: [] }, new Set("1"));
  expect(found).toHaveLength(doubts);
});

it.each([
  ["a", "shop", "after", 0],
  ["a", "shop", "before", 1],
  [undefined, "shop", "during", 0],
  [undefined, "other", "during", 1],
  ["other", "shop", "after", 1],
])("accepts no pods only if a probe of %s in %s, %s, may show that", (name, namespace, phase, count) => {
  const at = (desired: number) => ({ name: "deployment shop/a", uid: "1", ready: desired, desired, hasSpec: true });
  const probes = [{ check: { type: "cel", name, namespace }, phases: [phase] }] as never;
  expect(findEmptiedWorkloads([at(3)], [at(0)], { steps: [], probes }, new Set())).toHaveLength(count);
});
