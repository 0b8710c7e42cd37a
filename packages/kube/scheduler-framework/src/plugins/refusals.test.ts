import type { corev1 } from "@lenj/proto/k8s";
import { filterNodes } from "../core/filtering.js";
import { createNodeInfo, type NodeInfo, placePod } from "../core/node-snapshot.js";
import { node, pod, snapshotOf } from "../testing/cluster.js";
import { defaultPlugins } from "./index.js";

const reasonsOn = (one: NodeInfo, spec: Partial<corev1.PodSpec>): readonly string[] | undefined =>
  filterNodes(placePod(pod({ spec })), snapshotOf([one]), defaultPlugins, 0).rejections.get(one.name)?.reasons;

it("a pod that restarts all its containers needs a node that declares that feature", () => {
  const spec = { containers: [{ name: "c", restartPolicyRules: [{ action: "RestartAllContainers" as const }] }] };
  const plain = node("a");
  const status = { ...plain.node.status, declaredFeatures: ["RestartAllContainersOnContainerExits"] };
  expect(reasonsOn(plain, spec)).toEqual(["node(s) didn't match Pod's required features"]);
  expect(reasonsOn(createNodeInfo({ ...plain.node, status }, []), spec)).toBeUndefined();
});

it("a term that asks for two different node names matches no node", () => {
  const matchFields = ["a", "b"].map((name) => ({ key: "metadata.name", operator: "In" as const, values: [name] }));
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchFields }] } };
  expect(reasonsOn(node("a"), { affinity: { nodeAffinity } })).toEqual(["pod affinity terms conflict"]);
});

it("pods on one node share a disk only if both read it", () => {
  const using = (readOnly: boolean) => ({ volumes: [{ name: "v", iscsi: { iqn: "disk", lun: 0, targetPortal: "p", readOnly } }] });
  const used = node("a", { pods: [pod({ name: "other", spec: using(true) })] });
  expect([reasonsOn(used, using(true)), reasonsOn(used, using(false))]).toEqual([undefined, ["node(s) had no available disk"]]);
});

it("a pod that shrinks its pod-level request keeps what it has until the node has resized it", () => {
  const status = { resources: { requests: { cpu: "900m" } } };
  const shrinking = { ...pod({ name: "other", spec: { resources: { requests: { cpu: "100m" } } } }), status };
  expect(reasonsOn(node("a", { pods: [shrinking] }), { resources: { requests: { cpu: "500m" } } })).toEqual(["Insufficient cpu"]);
});

it("reads a node's pod limit as a quantity", () => {
  expect(node("a", { allocatable: { pods: "1k" } }).allocatablePods).toBe(1_000);
});

it.each([
  ["1.33", "node(s) had untolerated taint {gpu: yes}", true, undefined],
  ["1.34", "node(s) had untolerated taint(s)", false, "no new claims to deallocate"],
] as const)("words its refusals as release %s does", (release, taintReason, isResolvable, remark) => {
  const nodes = [node("tainted", { taints: [{ key: "gpu", value: "yes", effect: "NoSchedule" }] }), node("small")];
  const snapshot = { ...snapshotOf(nodes), emulation: { release, gates: {} } };
  const placed = placePod(pod({ requests: { cpu: "2" } }));
  const { rejections } = filterNodes(placed, snapshot, defaultPlugins, 0);
  expect([...rejections.values()]).toMatchObject([{ reasons: [taintReason] }, { isResolvable }]);
  expect(defaultPlugins.flatMap((plugin) => plugin.release?.(placed, snapshot, rejections) ?? [])[0]?.message).toBe(remark);
});
