import type { LabConfig, Upstream } from "@lenj/lab";
import { checkUnchanged, planConfig, type UpFlags, type UpHost } from "./up-options.js";
import { describeUpstream } from "./upstream-options.js";

const found: Upstream = { directory: "/k8s", version: "1.34.3", etcdVersion: "3.6.6", binaries: { store: "/k8s/etcd" } };
const host: UpHost = {
  isRoot: true,
  hasMkfs: true,
  canOpenFuse: true,
  hasContainerd: true,
  hasCNIPlugins: true,
  controllers: ["cpu", "memory", "pids"],
  hasCgroups: true,
  cpus: 4,
  memoryBytes: 8 * 2 ** 30,
  nowMs: 0,
};
const labOf = (flags: UpFlags, last?: LabConfig, changed: Partial<UpHost> = {}): LabConfig => ({
  id: "a",
  ports: { apiserver: 6443, grpc: 6444, stores: [] },
  ...planConfig(flags, last, { ...host, upstream: found, ...changed }),
});
const lab = labOf({ upstream: "/k8s" });

it("takes the version of the binaries, and containerd", () => {
  expect(lab).toMatchObject({ kubernetesVersion: "1.34", containerRuntime: "containerd", upstream: found });
  expect(labOf({ resetComponents: true }, lab)).toEqual(lab);
});

it("upgrades by one minor version, while the lab is down", () => {
  const withVersion = (version: string): LabConfig => labOf({ upstream: "/new" }, lab, { upstream: { ...found, version } });
  expect(withVersion("1.35.0").kubernetesVersion).toBe("1.35");
  expect(() => withVersion("1.36.0")).toThrow("from Kubernetes 1.34 to 1.36");
  expect(() => withVersion("1.31.0")).toThrow("it has Kubernetes 1.31.0, must be 1.33 to");
  expect(() => checkUnchanged({ upstream: "/new" }, lab)).toThrow("up with --upstream /k8s");
});

it("does not convert a lab of Lenj's components", () => {
  expect(() => labOf({ upstream: "/k8s" }, labOf({}, undefined, { upstream: undefined }))).toThrow("Cannot change --upstream");
});

it.each<[UpFlags, string]>([
  [{ kubernetesVersion: "1.36" }, "Cannot run Kubernetes 1.36: --upstream /k8s has 1.34.3"],
  [{ backend: "compose" }, "--backend compose"],
  [{ containerRuntime: "embedded" }, "--container-runtime embedded"],
  [{ systemPods: true, volatileVolumes: true }, "as pods), --volatile-volumes"],
  [{ clock: 2 }, "--clock"],
  [{ nodeCpus: 1 }, "--node-cpus"],
  [{ fakeNodes: 1 }, "--fake-nodes"],
  [{ nodeGroup: ["work,max=2"] }, "--node-group"],
])("refuses %j", (flags, message) => expect(() => labOf({ upstream: "/k8s", ...flags })).toThrow(message));

it("names what the host lacks", () => {
  expect(() => labOf({}, lab, { hasCNIPlugins: false })).toThrow("containernetworking-plugins");
  expect(() => labOf({}, lab, { hasCgroupV1: true })).toThrow("writable cgroups for cpuacct, cpuset");
  expect(() => labOf({}, lab, { hasCgroupV1: true, isRoot: false })).toThrow("needs root on a host with cgroup v1");
});

it.each(Object.entries({ "3.4.23": true, "3.4.31": false, "3.5.12": true, "3.5.13": false, "3.6.0": false }))(
  "warns of etcd %s: %s",
  (etcdVersion, isOld) =>
    expect(
      describeUpstream({ ...lab, upstream: { ...found, etcdVersion } })
        .join()
        .includes("streaming"),
    ).toBe(isOld),
);
