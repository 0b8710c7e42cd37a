import { SeededRandom } from "@lenj/base";
import type { corev1, metav1 } from "@lenj/proto/k8s";
import { createNodeInfo, type NodeInfo, type NodeSnapshot, placePod } from "@lenj/scheduler-framework";
import { type Growth, planGrowth } from "./grow.js";
import { parseNodeGroup, templateNode } from "./node-group.js";
import { findUnneeded, noScaleDown, safeToEvict } from "./shrink.js";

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

describe("findUnneeded()", () => {
  const unneeded = (nodes: readonly NodeInfo[], candidates: readonly string[]): string[] =>
    findUnneeded(snapshotOf(nodes), candidates, new SeededRandom(1));

  it("S1 promises no room twice", () => {
    expect(unneeded([node("a", [pod("1500m")]), node("b", [pod("1")]), node("fixed", [pod("2500m")])], ["a", "b"])).toHaveLength(1);
  });

  it.each<[string, NodeInfo, boolean]>([
    ["its pods fit elsewhere", node("a", [pod("1")]), true],
    ["it is half full", node("a", [pod("2")]), false],
    ["a pod has no owner", node("a", [pod("1", {})]), false],
    ["a pod without owner allows it", node("a", [pod("1", { annotations: { [safeToEvict]: "true" } })]), true],
    ["a pod forbids it", node("a", [pod("1", { ...ownedBy("Job"), annotations: { [safeToEvict]: "false" } })]), false],
    ["it forbids it itself", node("a", [], { [noScaleDown]: "true" }), false],
  ])("S2 judges a node where %s", (_case, candidate, goes) => {
    expect(unneeded([candidate, node("fixed", [])], ["a"])).toEqual(goes ? ["a"] : []);
  });

  it("looks for no other place for the pods of DaemonSets", () => {
    expect(unneeded([node("a", [pod("1", ownedBy("DaemonSet"))])], ["a"])).toEqual(["a"]);
  });
});

describe("a group of real nodes", () => {
  it("counts with the memory that a kubelet leaves to pods, and is not labelled as fake", () => {
    const group = parseNodeGroup("work,kind=real,memory=600Mi,idle=2m");
    expect(group).toMatchObject({ isReal: true, idleMs: 120_000 });
    const { metadata, status } = templateNode(group, "work-1");
    expect(status?.allocatable).toEqual({ cpu: "1", memory: String(500 * 2 ** 20), pods: "110" });
    expect(metadata?.labels?.["lenj.dev/pretend"]).toBeUndefined();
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

it.each(["fake", "pretend"])("accepts kind=%s as the default kind of a node group", (kind) => {
  expect(parseNodeGroup(`a,kind=${kind}`)).toEqual(parseNodeGroup("a"));
  expect(() => parseNodeGroup(`a,kind=${kind},kind=real`)).toThrow("kind must be either real or fake");
});
