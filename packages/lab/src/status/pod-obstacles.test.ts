import { addressPlan } from "../topology/addresses.js";
import { findPodObstacles } from "./pod-obstacles.js";

const component = (name: string, kind: string, ...args: string[]) => ({ name, kind, args, address: "", isUpstream: false, startedAtMs: 0 });
const dns = component("dns-1", "dns", "--cluster-domain=corp.test");
const node = (name: string, fields: object = {}) => ({ metadata: { name }, ...fields });

it.each([
  [component("scheduler-1", "scheduler", "--scheduler-name=mine"), "only pods that name it"],
  [component("node-1/proxy", "proxy", "--proxy-mode=routes"), "does not forward to Services"],
  [component("node-1/kubelet", "kubelet", "--cluster-dns=192.0.2.1"), "do not use the lab's DNS Service"],
  [component("node-1/kubelet", "kubelet", "--cluster-domain=cluster.local"), "DNS serves corp.test"],
])("names the flag of %j", (flagged, effect) =>
  expect(findPodObstacles([dns, flagged], [node("a")])).toEqual([expect.stringContaining(effect)]),
);

it("finds none in consistent settings", () => {
  const kubelet = component("node-1/kubelet", "kubelet", `--cluster-dns=${addressPlan.dnsServiceIP}`, "--cluster-domain=corp.test");
  expect(findPodObstacles([dns, kubelet, component("node-1/routes", "proxy", "--proxy-mode=routes")], [])).toEqual([]);
});

it("reports nodes only if none accepts a pod", () => {
  const closed = [
    node("a", { spec: { unschedulable: true } }),
    node("b", { spec: { taints: [{ key: "gpu", effect: "NoSchedule" }] } }),
    node("c", { status: { allocatable: { pods: "0" } } }),
  ];
  expect(findPodObstacles([], closed)).toEqual([
    "no node accepts an ordinary pod: a is cordoned, b has the taint gpu, c has room for 0 pods",
  ]);
  expect(findPodObstacles([], [...closed, node("d", { spec: { taints: [{ key: "gpu", effect: "PreferNoSchedule" }] } })])).toEqual([]);
});
