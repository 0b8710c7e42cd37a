// A lab's file, read with the real options of `lenj up` and the real flags of components.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import type { Command } from "commander";
import { createProgram } from "../commands/program.js";
import { kubeletFlagOf } from "../kind/kubelet-fields.js";
import { checkAddressRanges, describeIgnoredFlags, describeKubeletLimits } from "../lab-file/drivers/check-components.js";
import type { UpFlags } from "../up-options.js";
import { readUpConfig } from "./up-config.js";

const directory = mkdtempSync(`${tmpdir()}/lenj-config-`);
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function read(text: string): UpFlags {
  writeFileSync(`${directory}/lab.yaml`, text);
  return readUpConfig(`${directory}/lab.yaml`, createProgram().commands.find((command) => command.name() === "up") as Command);
}

it("gives components text as it was typed, and booleans and numbers as YAML means them", () =>
  expect(
    read("components: { scheduler: { args: { leader-elect-resource-name: [1.10, 0755, no], leader-elect: no, secure-port: 0x10 } } }")
      .components,
  ).toEqual({
    scheduler: {
      args: [...["1.10", "0755", "no"].map((text) => `--leader-elect-resource-name=${text}`), "--leader-elect=false", "--secure-port=16"],
    },
  }));

it("reads numbers, switches and empty lists", () =>
  expect(read("fake-nodes: 1_000\nnodes: 010\ncompact: yes\nmount: []")).toEqual({
    fakeNodes: 1_000,
    nodes: 10,
    compact: true,
    mount: [],
  }));

it("expands ~, and reads the options of mounts", () => {
  expect(read("mount: ['~/data:/data:rprivate,ro', 1.10]").mount).toEqual([
    { hostPath: `${homedir()}/data`, nodePath: "/data", readOnly: true },
    { hostPath: `${directory}/1.10`, nodePath: `${directory}/1.10`, readOnly: false },
  ]);
  expect(() => read("mount: /a:/b:ro,rslave")).toThrow(/lab.yaml:1: mount .*unsupported option rslave/);
});

it("refuses a kind file with all settings that it cannot honour", () => {
  const patch = "{ kind: ClusterConfiguration, apiServer: { extraArgs: { kubelet-read-only-port: 1, event-ttl: 5m, cloud-config: a } } }";
  const text = `{ kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, networking: { kubeProxyMode: ipvs }, kubeadmConfigPatches: ["${patch}"] }`;
  expect(() => read(text)).toThrow(
    /settings:\n {2}networking.kubeProxyMode\n.*kubelet-read-only-port\n.*cloud-config\nChange or remove them/,
  );
});

it("says where the settings of kubelets have no effect", () => {
  const omittedFlags = ["registerWithTaints"].flatMap((field) => kubeletFlagOf(field) ?? []);
  const args = ["--pod-max-pids=9", "--cpu-manager-policy=static"];
  const surroundings = (isLimited: boolean) => ({
    hasFakeNodes: isLimited,
    controllers: isLimited ? [] : ["pids", "cpuset"],
    areRegistered: isLimited,
  });
  const withoutCgroups = { hasFakeNodes: false, controllers: [], areRegistered: false, areNew: true };
  for (const arg of ["--single-process-oom-kill", "--memory-swap-behavior=LimitedSwap", "--memory-manager-policy=Static"])
    expect(() => describeKubeletLimits({ kubelet: { args: [arg] } }, withoutCgroups)).toThrow("no writable cgroup");
  const neutral = ["--single-process-oom-kill=false", "--pod-max-pids=-1", "--cpu-manager-policy=none"];
  expect(describeKubeletLimits({ kubelet: { args: neutral } }, withoutCgroups)).toEqual([]);
  expect(describeKubeletLimits({ kubelet: { args, omittedFlags } }, surroundings(true))).toHaveLength(4);
  expect(() => describeKubeletLimits({ kubelet: { args, omittedFlags } }, { ...surroundings(true), areNew: true })).toThrow("podPidsLimit");
  expect(describeKubeletLimits({ kubelet: { args, omittedFlags } }, surroundings(false))).toEqual([]);
  expect(describeKubeletLimits({ "node-1/kubelet": { args: ["--max-pods=3"] } }, surroundings(true))).toEqual([]);
});

it("names the flags that a component of Lenj ignores", () => {
  const args = ["--unsafe-no-fsync", "--snapshot-count=5"];
  expect(describeIgnoredFlags({ "store-1": { args }, apiserver: { args: ["--enable-aggregator-routing"] } })).toEqual([
    expect.stringContaining("store-1 ignores --unsafe-no-fsync"),
    expect.stringContaining("apiserver ignores --enable-aggregator-routing"),
  ]);
  expect(describeIgnoredFlags({ store: { binary: "/usr/bin/etcd" }, "store-1": { args } })).toEqual([]);
});

it("refuses a Service range that a new lab cannot use, and says that an existing lab keeps its own", () => {
  const range = (cidr: string) => ({ apiserver: { args: [`--service-cluster-ip-range=${cidr}`] } });
  expect(() => checkAddressRanges(range("10.100.0.0/16"), undefined, "10.96.0.0/16")).toThrow("must begin at 10.96.0.0");
  expect(checkAddressRanges(range("10.96.0.0/12"), undefined, "10.96.0.0/16")).toEqual([]);
  expect(checkAddressRanges(range("10.100.0.0/16"), {}, "10.96.0.0/16")).toEqual([expect.stringContaining("does not change")]);
  expect(() => checkAddressRanges({ "controller-manager": { args: ["--node-cidr-mask-size=31"] } }, {}, "10.96.0.0/16")).toThrow(
    "29 or less",
  );
});
