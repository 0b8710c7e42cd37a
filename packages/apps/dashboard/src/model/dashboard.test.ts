import { type LabStatus, parseFlows } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import { actionsOn } from "./actions.js";
import { lifeOfPod, lifeOfWrite } from "./lives.js";
import type { PodView } from "./messages.js";
import { viewPod } from "./pod-view.js";
import { wiresOf } from "./wires.js";
import { compareNames, World } from "./world.js";

const process = (name: string, kind: string): LabStatus["processes"][number] => ({ name, kind, state: "running", pid: 1, restarts: 0 });
const status: LabStatus = {
  id: "x",
  phase: "ready",
  apiAnswers: true,
  links: [],
  cuts: [["store-1", "store-2"]],
  processes: [
    ...["store-1", "store-2"].map((name) => process(name, "store")),
    process("apiserver-1", "apiserver"),
    ...["node-1/kubelet", "node-2/kubelet"].map((name) => process(name, "kubelet")),
  ],
  nodes: [
    { name: "node-1", power: "on", ready: true, address: "" },
    { name: "node-2", power: "off", ready: false, address: "" },
  ],
};

describe("wires", () => {
  it("join who talks, with what flows each way, and show cuts", () => {
    const rates = [
      { from: "node-1", to: "apiserver-1", bytesPerSecond: 700 },
      { from: "apiserver-1", to: "node-1", bytesPerSecond: 900 },
      { from: "node-1", to: "node-2", bytesPerSecond: 3 },
    ];
    expect(wiresOf(status, rates).map(({ a, b, speaks, there, back, isCut }) => [a, b, speaks, there, back, isCut])).toEqual([
      ["store-1", "store-2", "Raft", 0, 0, true],
      ["apiserver-1", "store-1", "etcd API", 0, 0, false],
      ["apiserver-1", "store-2", "etcd API", 0, 0, false],
      ["node-1", "apiserver-1", "Kubernetes API", 700, 900, false],
      ["node-2", "apiserver-1", "Kubernetes API", 0, 0, false],
    ]);
  });

  it("are measured by the bridge", () => {
    const counted = { elem: { val: { concat: ["h0", "h1"] }, counter: { packets: 4, bytes: 202 } } };
    const foreign = { elem: { val: { concat: ["h0", "h9"] }, counter: { packets: 1, bytes: 1 } } };
    const listing = JSON.stringify({ nftables: [{ metainfo: {} }, { set: { elem: [counted, foreign] } }] });
    const hosts = new Map([
      ["h0", "store-1"],
      ["h1", "store-2"],
    ]);
    expect(parseFlows(listing, hosts)).toEqual([{ from: "store-1", to: "store-2", bytes: 202 }]);
  });
});

describe("actions", () => {
  const commands = (name: string, of = status): string[] => actionsOn(name, of).map(({ command }) => command);

  it("are the commands that fit what the thing is and how it is", () => {
    expect(commands("node-2")).toEqual(["lenj power on node-2"]);
    expect(commands("node-1")).toContain("lenj kill node-1/kubelet");
    expect(commands("store-1")).toContain("lenj heal store-1");
    const paused = { ...status, cuts: [], processes: status.processes.map((one) => ({ ...one, state: "paused" as const })) };
    expect(commands("store-1", paused)).toEqual([
      "lenj resume store-1",
      "lenj kill store-1",
      "lenj partition store-1",
      "lenj partition store-1 store-2",
      "lenj loss store-1 20%",
    ]);
    const faults = [{ id: "4", fault: { type: "throttle", target: "node-1/kubelet" }, injectedAtMs: 0 }] as const;
    expect(commands("node-1", { ...status, faults })).toContain("lenj clear 4");
  });
});

const pod = (change: Partial<corev1.Pod>): corev1.Pod => ({
  metadata: { uid: "1", name: "web-0", namespace: "shop", creationTimestamp: "2026-01-01T10:00:00Z" },
  ...change,
});
const scheduled = pod({
  spec: { nodeName: "node-1", containers: [] },
  status: { conditions: [{ type: "PodScheduled", status: "True", lastTransitionTime: "2026-01-01T10:00:01Z" }] },
});

describe("a pod", () => {
  it("shows its state, and each step when it was seen to happen", () => {
    const born = viewPod(pod({}), undefined, 5);
    expect(born).toMatchObject({ state: "waiting", node: "", times: { created: Date.parse("2026-01-01T10:00:00Z") } });
    const placed = viewPod(scheduled, born, Date.parse("2026-01-01T10:00:01.250Z"));
    expect(placed).toMatchObject({ state: "starting", node: "node-1" });
    expect(lifeOfPod(placed).map(({ atMs }) => atMs)).toEqual([0, 1_250, undefined, undefined, undefined]);
  });

  it("says in the cluster's words what holds it up", () => {
    const waiting = { reason: "ImagePullBackOff", message: "<b>no such image</b>" };
    const stuck = { ...scheduled.status, containerStatuses: [{ name: "a", state: { waiting } }] } as corev1.PodStatus;
    expect(viewPod({ ...scheduled, status: stuck }, undefined, 0).trouble).toBe("ImagePullBackOff: <b>no such image</b>");
  });
});

describe("the world of the page", () => {
  it("follows pods from message to message", () => {
    const world = new World();
    const view = (node: string): PodView => ({ ...viewPod(pod({}), undefined, 0), node });
    world.apply({ type: "pods", changed: [view("")], gone: [] });
    world.apply({ type: "pods", changed: [view("node-1")], gone: [] });
    expect([...world.pods.values()]).toMatchObject([{ name: "web-0", node: "node-1" }]);
    world.apply({ type: "pods", changed: [], gone: ["1", "unknown"] });
    expect(world.pods.size).toBe(0);
  });

  it("counts nodes as people do", () => expect(["node-10", "node-9", "a"].sort(compareNames)).toEqual(["a", "node-9", "node-10"]));
});

describe("the life of a write", () => {
  it("is told in the order in which it was seen", () => {
    const replicas = [2, 3, 9].map((atMs, position) => ({ name: `store-${position + 1}`, atMs }));
    const trace = { command: "", key: "", revision: "7", leader: "store-1", replicas, answeredMs: 5, watchedMs: 4 };
    expect(lifeOfWrite(trace, "apiserver-1").map(({ who, atMs }) => [atMs, ...who])).toEqual([
      [0, "apiserver-1"],
      [2, "store-1"],
      [3, "store-1", "store-2"],
      [4, "apiserver-1"],
      [5, "apiserver-1"],
      [9, "store-3"],
    ]);
    // Of containers nobody asks the replicas.
    const unseen = lifeOfWrite({ ...trace, replicas: [] }, "apiserver-1");
    expect(unseen.map(({ who, atMs }) => [atMs, ...who])).toEqual([0, 4, 5].map((atMs) => [atMs, "apiserver-1"]));
  });
});
