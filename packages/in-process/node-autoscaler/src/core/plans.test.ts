import { SeededRandom } from "@lenj/base";
import type { corev1, metav1, policyv1 } from "@lenj/proto/k8s";
import { createNodeInfo, type NodeInfo, type NodeSnapshot, placePod } from "@lenj/scheduler-framework";
import { type Growth, planGrowth } from "./grow.js";
import { newGroupProblem, parseNodeGroup, templateNode } from "./node-group.js";
import { causesScaleUp, safeToEvict, safeVolumes, scaleUpDelay } from "./pod-rules.js";
import { findUnneeded, noScaleDown, type ObservedNodes } from "./shrink.js";

const ownedBy = (kind: string): metav1.ObjectMeta => ({
  ownerReferences: [{ apiVersion: "apps/v1", kind, name: "o", uid: "o", controller: true }],
});
const pod = (cpu: string, metadata: metav1.ObjectMeta = ownedBy("ReplicaSet")): corev1.Pod => ({
  metadata: { namespace: "default", name: "p", ...metadata },
  spec: { containers: [{ name: "c", resources: { requests: { cpu } } }] },
});
const node = (name: string, pods: readonly corev1.Pod[], annotations: Record<string, string> = {}): NodeInfo => {
  const made = templateNode(parseNodeGroup("pool,cpu=4"), name);
  return createNodeInfo({ ...made, metadata: { ...made.metadata, annotations } }, pods.map(placePod));
};
const snapshotOf = (nodes: readonly NodeInfo[]): NodeSnapshot => ({ nodes, namespaceLabels: () => undefined });

describe("parseNodeGroup()", () => {
  it("reads limits, labels, taints and what each node has", () => {
    expect(parseNodeGroup("big,min=1,max=3,cpu=8,example.com/gpu=2,label:disk=ssd,taint:gpu=yes:NoSchedule")).toMatchObject({
      name: "big",
      min: 1,
      max: 3,
      labels: { disk: "ssd" },
      taints: [{ key: "gpu", value: "yes", effect: "NoSchedule" }],
      capacity: { cpu: "8", memory: "8Gi", "example.com/gpu": "2" },
    });
  });

  it.each([
    ["max=3", "it must begin with a name"],
    ["a,big", '"big" is not key=value'],
    ["a,max=-1", "max must be a number from 0 to 1000"],
    ["a,min=3,max=2", "min is greater than max"],
    ["a,cpu=many", '"many" is not a quantity'],
    ["a,taint:gpu=yes", "must be one of NoSchedule"],
    ["a,label:no good=1", "is not a valid label or taint key"],
  ])("refuses %s", (text, problem) => expect(() => parseNodeGroup(text)).toThrow(problem));
});

describe("planGrowth()", () => {
  const grow = (cpus: readonly string[], groups: readonly string[], nodes: NodeInfo[] = [], daemons: corev1.Pod[] = []): Growth =>
    planGrowth(
      {
        waiting: cpus.map((cpu) => pod(cpu)),
        snapshot: snapshotOf(nodes),
        groups: groups.map((text) => ({ group: parseNodeGroup(text), size: 0 })),
        daemons,
      },
      new SeededRandom(1),
    );
  const names = ({ nodes }: Growth): string[] => nodes.map(({ name }) => name);

  it("G1 adds nodes only for what does not fit on those that are there", () => {
    expect(names(grow(["3"], ["a,cpu=4"], [node("coming", [])]))).toEqual([]);
    expect(names(grow(["3", "3"], ["a,cpu=4"], [node("coming", [])]))).toEqual(["a"]);
  });

  it("G2 takes the group whose node takes most pods, then that which wastes least", () => {
    expect(names(grow(["2", "2", "2", "2", "2"], ["large,cpu=8", "small,cpu=2"]))).toEqual(["large", "small"]);
  });

  it("counts what DaemonSets will take of a new node", () => {
    expect(names(grow(["2", "2"], ["a,cpu=4"], [], [pod("100m")]))).toEqual(["a", "a"]);
  });

  it("stops at a group's limit, and says of each pod that is left why", () => {
    const growth = grow(["4", "4", "9"], ["a,cpu=4,max=1"]);
    expect([names(growth), [...growth.hopeless.values()]]).toEqual([["a"], ["1 max node group size reached", "1 Insufficient cpu"]]);
  });
});

const nowMs = Date.UTC(2030, 0, 1, 12);
const ago = (seconds: number): string => new Date(nowMs - seconds * 1_000).toISOString();
const owned = (metadata: metav1.ObjectMeta = {}, spec: Partial<corev1.PodSpec> = {}): corev1.Pod => {
  const made = pod("1", { ...ownedBy("ReplicaSet"), creationTimestamp: ago(60), ...metadata });
  return { ...made, spec: { containers: [], ...made.spec, ...spec } };
};

describe("causesScaleUp()", () => {
  const refused = (made: corev1.Pod, reason = "Unschedulable", more: corev1.PodStatus = {}): corev1.Pod => ({
    ...made,
    status: { conditions: [{ type: "PodScheduled", status: "False", reason }], ...more },
  });

  it.each<[string, corev1.Pod, boolean]>([
    ["of priority -10", refused(owned({}, { priority: -10 })), true],
    ["of priority -11", refused(owned({}, { priority: -11 })), false],
    ["that another scheduler refused", refused(owned({}, { schedulerName: "other" })), true],
    ["that no scheduler has tried", owned(), false],
    ["with scheduling gates", refused(owned(), "SchedulingGated"), false],
    ["that waits for a preemption", refused(owned(), "Unschedulable", { nominatedNodeName: "a" }), false],
    ["of a DaemonSet", refused(owned(ownedBy("DaemonSet"))), false],
    ["within its delay", refused(owned({ annotations: { [scaleUpDelay]: "2m" } })), false],
    ["after its delay", refused(owned({ annotations: { [scaleUpDelay]: "30s" } })), true],
    ["with an invalid delay", refused(owned({ annotations: { [scaleUpDelay]: "soon" } })), true],
  ])("judges a pod %s", (_case, waiting, expected) => expect(causesScaleUp(waiting, nowMs)).toBe(expected));
});

describe("findUnneeded()", () => {
  const unneeded = (nodes: readonly NodeInfo[], candidates: readonly string[], more: Partial<ObservedNodes> = {}): string[] =>
    findUnneeded({ snapshot: snapshotOf(nodes), candidates, leaving: [], budgets: [], nowMs, ...more }, new SeededRandom(1));
  const budget = (disruptionsAllowed: number, namespace = "default"): policyv1.PodDisruptionBudget =>
    ({ metadata: { namespace }, spec: { selector: {} }, status: { disruptionsAllowed } }) as policyv1.PodDisruptionBudget;
  const scratch = { volumes: [{ name: "tmp", emptyDir: {} }] };
  const twoLocal = { volumes: [...scratch.volumes, { name: "host", hostPath: { path: "/a" } }] };

  it("S1 promises no room twice", () => {
    const nodes = [node("a", [pod("1500m")]), node("b", [pod("1")]), node("fixed", [pod("2500m")])];
    expect(unneeded(nodes, ["a", "b"])).toHaveLength(1);
    expect(unneeded(nodes, ["b"], { leaving: ["a"] })).toEqual([]);
  });

  it.each<[string, corev1.Pod, boolean, policyv1.PodDisruptionBudget?]>([
    ["fits elsewhere", owned(), true],
    ["takes half of it", pod("2"), false],
    ["has no owner", pod("1", {}), false],
    [
      "has an owner that is not its controller",
      owned({ ownerReferences: [{ apiVersion: "v1", kind: "Job", name: "o", uid: "o" }] }),
      false,
    ],
    ["has a custom controller", owned(ownedBy("Rollout")), false],
    ["has no owner, but allows it", pod("1", { annotations: { [safeToEvict]: "true" } }), true],
    ["forbids it", owned({ annotations: { [safeToEvict]: "false" } }), false],
    ["wants to complete", owned({ annotations: { [safeToEvict]: "on-completion" } }), false],
    ["forbids it, but is expendable", owned({ annotations: { [safeToEvict]: "false" } }, { priority: -11 }), true],
    ["is stuck terminating", pod("3", { deletionTimestamp: ago(61) }), true],
    ["has an emptyDir", owned({}, scratch), false],
    ["has an emptyDir in memory", owned({}, { volumes: [{ name: "tmp", emptyDir: { medium: "Memory" } }] }), true],
    ["has an emptyDir, but allows it", owned({ annotations: { [safeToEvict]: "true" } }, scratch), true],
    ["gives up all local volumes", owned({ annotations: { [safeVolumes]: "tmp,host" } }, twoLocal), true],
    ["gives up one of two local volumes", owned({ annotations: { [safeVolumes]: "tmp" } }, twoLocal), false],
    ["is in kube-system", owned({ namespace: "kube-system" }), false],
    ["has been in kube-system for an hour", owned({ namespace: "kube-system", creationTimestamp: ago(3_601) }), true],
    ["is in kube-system, with a budget", owned({ namespace: "kube-system" }), true, budget(1, "kube-system")],
    ["has an exhausted budget", owned(), false, budget(0)],
    ["has no budget in its namespace", owned(), true, budget(0, "other")],
  ])("S2 judges a node whose pod %s", (...[, only, goes, covering]) => {
    expect(unneeded([node("a", [only]), node("fixed", [])], ["a"], { budgets: covering ? [covering] : [] })).toEqual(goes ? ["a"] : []);
  });

  it("keeps a node that forbids its removal", () => expect(unneeded([node("a", [], { [noScaleDown]: "true" })], ["a"])).toEqual([]));

  it("spends a budget once", () => {
    const nodes = [node("a", [owned()]), node("b", [owned()]), node("fixed", [])];
    expect(unneeded(nodes, ["a", "b"], { budgets: [budget(1)] })).toHaveLength(1);
  });

  it("counts only the GPUs of a node that has some", () => {
    const withGPUs = (only: corev1.Pod): NodeInfo =>
      createNodeInfo(templateNode(parseNodeGroup("a,nvidia.com/gpu=2"), "a"), [placePod(only)]);
    const using = owned(ownedBy("DaemonSet"), { containers: [{ name: "c", resources: { requests: { "nvidia.com/gpu": "1" } } }] });
    expect([pod("3"), using].map((only) => unneeded([withGPUs(only), node("fixed", [])], ["a"]))).toEqual([["a"], []]);
  });

  it("looks for no other place for the pods of DaemonSets", () => {
    expect(unneeded([node("a", [pod("1", ownedBy("DaemonSet"))])], ["a"])).toEqual(["a"]);
  });
});

it("labels the nodes of a fake group as fake", () =>
  expect(templateNode(parseNodeGroup("a"), "a-1").metadata?.labels).toMatchObject({ "lenj.dev/fake": "true" }));

it.each([
  ["node", "own nodes are named node-N"],
  ["a,maxx=5", "unknown setting maxx"],
  ["a,label:lenj.dev/fake=false", "is set by Lenj"],
  ["a,label:disk=no good", "is not a valid label or taint value"],
])("refuses the new group %s", (text, problem) => expect(newGroupProblem(parseNodeGroup(text))).toContain(problem));

describe("a group of real nodes", () => {
  it("counts with the memory that a kubelet leaves to pods, and is not labelled as fake", () => {
    const group = parseNodeGroup("work,kind=real,memory=600Mi,idle=2m");
    expect(group).toMatchObject({ isReal: true, idleMs: 120_000 });
    const { metadata, status } = templateNode(group, "work-1");
    expect(status?.allocatable).toEqual({ cpu: "1", memory: String(500 * 2 ** 20), pods: "110" });
    expect(metadata?.labels?.["lenj.dev/fake"]).toBeUndefined();
  });

  it.each([
    ["a,kind=virtual", "kind must be either real or fake"],
    ["a,idle=10", "idle must be a duration"],
    ["a,example.com/gpu=1,kind=real", "real nodes cannot be given example.com/gpu"],
    ["a,kind=real,memory=100Mi", "real nodes need at least memory=512Mi"],
    ["a,kind=real,label:node-role.kubernetes.io/big=yes", "may not register with the label node-role.kubernetes.io/big"],
    ["a,kind=real,label:disk=no good", '"no good" is not a valid label or taint value'],
  ])("refuses %s", (text, problem) => expect(() => parseNodeGroup(text)).toThrow(problem));
});

it("accepts kind=fake as the default kind of a node group", () => {
  expect(parseNodeGroup("a,kind=fake")).toEqual(parseNodeGroup("a"));
  expect(() => parseNodeGroup("a,kind=fake,kind=real")).toThrow("kind must be either real or fake");
});

it("reads a taint without a value", () =>
  expect(parseNodeGroup("a,taint:example.com/t:NoSchedule").taints).toEqual([{ key: "example.com/t", value: "", effect: "NoSchedule" }]));
