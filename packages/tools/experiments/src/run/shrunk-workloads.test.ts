import type { Step } from "../experiment.js";
import { judgeShrunkWorkloads } from "./shrunk-workloads.js";

const scale = { type: "scale", workload: "deploy/a", namespace: "shop", replicas: 0 };

it.each([
  ["deployment", [3], 0, [], [1, 0]],
  ["deployment", [3], 0, [scale], [0, 0]],
  ["deployment", [3], 0, [{ type: "apply" }], [0, 1]],
  ["deployment", [3], 1, [], [0, 1]],
  ["deployment", [3], 3, [], [0, 0]],
  ["daemonset", [3], 0, [{ type: "apply" }], [1, 0]],
  ["daemonset", [], 0, [{ type: "apply" }], [1, 0]],
])("judges a %s that went from %j to %d pods with the steps %j", (kind, earlier, desired, steps, counts) => {
  const at = (count: number) => ({ name: `${kind} shop/a`, uid: "1", ready: count, desired: count, hasSpec: true });
  const found = judgeShrunkWorkloads(earlier.map(at), [at(desired)], { steps: steps as Step[], probes: [] }, new Set("1"));
  expect([found.unproven.length, found.notChecked.length]).toEqual(counts);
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
  expect(judgeShrunkWorkloads([at(3)], [at(0)], { steps: [], probes }, new Set()).unproven).toHaveLength(count);
});

it.each([
  [3, []],
  [1, ["why the successor of deployment shop/blue has 1 instead of 3 desired pods"]],
])("notes a successor with %d pods of 3", (count, notes) => {
  const one = (uid: string, desired: number) => ({
    name: `deployment shop/${uid}`,
    uid,
    ready: desired,
    desired,
    hasSpec: true,
    owner: { uid: "o" } as never,
  });
  expect(judgeShrunkWorkloads([one("blue", 3)], [one("green", count)], { steps: [], probes: [] }, new Set()).notChecked).toEqual(notes);
});
