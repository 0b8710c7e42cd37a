import type { SystemPodClaim } from "@lenj/kubelet/system-pods";
import { ComponentRuns } from "../../supervision/component-runs.js";
import { PodBindings } from "./pod-bindings.js";

function setUp() {
  const log = { path: "log", size: 0 };
  const runs = new ComponentRuns({ nowMs: () => 1, logOf: () => ({ ...log }) });
  const requests: string[] = [];
  const servers = ["dns-1", "dns-2"].map((name) => ({ name, address: `address of ${name}` }));
  const bindings = new PodBindings({
    runs,
    candidatesOf: (_node, component) => (component === "dns" ? servers : [{ name: component, address: "" }]),
    setWanted: (name, isWanted) => void requests.push(`${isWanted ? "start" : "stop"} ${name}`),
  });
  for (const name of ["dns-1", "dns-2", "store-1"]) runs.onStarted(name);
  const history = (claim: SystemPodClaim) => bindings.runsOf(claim, 9).map(({ restartCount, exit }) => [restartCount, exit?.code]);
  const stops = () => requests.filter((request) => request.startsWith("stop"));
  return { runs, log, requests, stops, bindings, history, serverOf: (uid: string) => bindings.componentOf(uid)?.name };
}
const pod = (uid: string, more: Partial<SystemPodClaim> = {}): SystemPodClaim => ({ uid, component: "dns", isTerminating: false, ...more });

it("counts each exit of a component for its pod", () => {
  const { runs, bindings, history } = setUp();
  bindings.sync("node-1", [pod("a")], 0);
  for (const code of [1, 137]) {
    runs.onExited("dns-1", code);
    runs.onStarted("dns-1");
  }
  expect(history(pod("a"))).toEqual([
    [2, undefined],
    [1, 137],
  ]);
});

it("starts a component for the next pod only after it has exited, and counts from zero", () => {
  const { runs, requests, bindings, history, serverOf } = setUp();
  bindings.sync("node-1", [pod("a"), pod("b")], 0);
  const claims = [pod("a", { isTerminating: true }), pod("b"), pod("c")];
  for (const nowMs of [1, 2]) bindings.sync("node-1", claims, nowMs);
  expect([requests.slice(2), serverOf("c")]).toEqual([["stop dns-1"], undefined]);
  runs.onExited("dns-1", 0);
  bindings.sync("node-1", claims, 3);
  expect([requests.slice(3), history(pod("c"))]).toEqual([["start dns-1"], []]);
  runs.onStarted("dns-1");
  expect([history(pod("a")), history(pod("c"))]).toEqual([[[0, 0]], [[0, undefined]]]);
});

it("stops the component of a force-deleted pod, but never that of a static pod", () => {
  const { stops, bindings } = setUp();
  bindings.sync("node-1", [pod("a"), pod("etcd", { component: "store-1" })], 0);
  bindings.sync("node-1", [], 1);
  expect(stops()).toEqual(["stop dns-1"]);
});

it("continues a pod from before the lab's start, at its address", () => {
  const { bindings, history, serverOf } = setUp();
  const old = pod("old", { podIP: "address of dns-1", lastRun: { id: "x", restartCount: 4, startedAtMs: 0 } });
  bindings.sync("node-1", [pod("new"), old], 0);
  expect([serverOf("old"), serverOf("new")]).toEqual(["dns-1", "dns-2"]);
  expect(history(old)).toEqual([
    [5, undefined],
    [4, 255],
  ]);
});

it("takes a server from a silent node without stopping it", () => {
  const { stops, bindings, serverOf } = setUp();
  bindings.sync("node-1", [pod("a"), pod("b")], 0);
  bindings.sync("node-2", [pod("c")], 5_000);
  expect(serverOf("c")).toBeUndefined();
  bindings.sync("node-2", [pod("c")], 20_000);
  bindings.sync("node-1", [pod("a", { isTerminating: true }), pod("b")], 21_000);
  expect([serverOf("a"), serverOf("c"), stops()]).toEqual([undefined, "dns-1", []]);
});

it.each([
  [2, []],
  [1, ["stop dns-1"]],
])("keeps as many servers without a pod as %d replicas need", (replicas, expected) => {
  const { stops, bindings } = setUp();
  bindings.sync("node-1", [pod("a", { podIP: "address of dns-2" })], 0);
  bindings.stopUnclaimed(["dns-1", "dns-2"], replicas);
  expect(stops()).toEqual(expected);
});

it("gives each run its part of the log, until the log is rotated", () => {
  const { runs, log } = setUp();
  log.size = 100;
  runs.onExited("dns-1", 0);
  log.size = 120;
  runs.onStarted("dns-1");
  const parts = () => runs.of("dns-1").map((run) => run.log && [run.log.start, run.log.end]);
  expect(parts()).toEqual([
    [100, undefined],
    [0, 100],
  ]);
  log.size = 5;
  expect(parts()).toEqual([[0, undefined], undefined]);
});
