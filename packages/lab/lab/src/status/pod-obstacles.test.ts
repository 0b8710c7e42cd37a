import { addressPlan } from "../topology/addresses.js";
import { findNodeObstacle, findSettingObstacles } from "./pod-obstacles.js";

const component = (name: string, kind: string, ...args: string[]) => ({ name, kind, args, address: "", isUpstream: false, startedAtMs: 0 });
const dns = component("dns-1", "dns", "--cluster-domain=corp.test");
const [scheduler, kubelet] = [component("scheduler-1", "scheduler"), component("node-1/kubelet", "kubelet")];

it.each([
  [component("scheduler-1", "scheduler", "--scheduler-name=mine"), "only pods that name mine"],
  [{ ...scheduler, file: { profiles: [{ schedulerName: "a" }, { schedulerName: "b" }] } }, "only pods that name a or b"],
  [component("node-1/runtime", "runtime", "--registry-mirror=http://mirror.test"), "no built-in, loaded or pushed image"],
  [component("node-1/proxy", "proxy", "--proxy-mode=routes"), "does not forward to Services"],
  [component("node-1/kubelet", "kubelet", "--cluster-dns=192.0.2.1"), "do not use the lab's DNS Service"],
  [{ ...kubelet, file: { clusterDNS: ["192.0.2.1"] } }, "has clusterDNS: 192.0.2.1"],
  [component("node-1/kubelet", "kubelet", "--cluster-domain=cluster.local"), "DNS serves corp.test"],
  [{ ...kubelet, file: { clusterDomain: "cluster.local" } }, "DNS serves corp.test"],
])("names the setting of %j", (flagged, effect) => expect(findSettingObstacles([dns, flagged])).toEqual([expect.stringContaining(effect)]));

it("finds none in consistent settings", () => {
  const args = [`--cluster-dns=${addressPlan.dnsServiceIP}`, "--cluster-domain=corp.test"];
  const components = [
    { ...kubelet, args, file: { clusterDomain: "overridden" } },
    { ...scheduler, file: { profiles: [{}] } },
    component("node-1/runtime", "runtime", "--registry-mirror=http://10.200.0.1:5000", "--registry-mirror=http://mirror.test"),
    component("node-1/routes", "proxy", "--proxy-mode=routes"),
  ];
  expect(findSettingObstacles([dns, ...components])).toEqual([]);
});

describe("nodes", () => {
  const node = (name: string, spec = {}, status = {}) => ({
    metadata: { name },
    spec,
    status: { conditions: [{ type: "Ready", status: "True" }], ...status },
  });
  const tainted = (key: string, effect = "NoSchedule") => node("d", { taints: [{ key, effect }] });
  const closed = [node("a", { unschedulable: true }), node("b", {}, { allocatable: { pods: "0" } }), node("c", {}, { conditions: [] })];

  it("are an obstacle if none that is Ready accepts a pod", () => {
    expect(findNodeObstacle(closed, false)).toEqual({
      problem: "no node accepts an ordinary pod: a is cordoned, b has capacity for 0 pods; use `kubectl uncordon NODE`",
      isOptional: false,
    });
    for (const key of ["disk-pressure", "memory-pressure", "out-of-service"])
      expect(findNodeObstacle([tainted(`node.kubernetes.io/${key}`)], false)?.isOptional).toBe(false);
    expect(findNodeObstacle([...closed, tainted("gpu", "PreferNoSchedule")], false)).toBeUndefined();
    expect(findNodeObstacle(closed.slice(2), false)).toBeUndefined();
  });

  it("are only a warning if a toleration or another node helps", () => {
    expect(findNodeObstacle([...closed, tainted("gpu")], false)?.isOptional).toBe(true);
    expect(findNodeObstacle(closed, true)).toEqual({ problem: expect.stringContaining("except fake or new ones"), isOptional: true });
  });
});
