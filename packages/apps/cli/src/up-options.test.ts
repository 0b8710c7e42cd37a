import type { LabConfig } from "@lenj/lab";
import { parseGroups, parseMounts, parsePublished, parseTimeMs } from "./arguments.js";
import {
  checkUnchanged,
  describeEvictionChange,
  describeGroupChanges,
  describeUnenforcedLimits,
  describeUnusableNodePorts,
  planConfig,
  rememberFlags,
  type UpFlags,
  type UpHost,
} from "./up-options.js";

const host: UpHost = {
  isRoot: true,
  hasMkfs: true,
  canOpenFuse: true,
  hasContainerd: true,
  controllers: ["cpu", "memory"],
  hasCgroups: true,
  cpus: 4,
  memoryBytes: 8 * 2 ** 30,
  nowMs: 1_000_000,
};
const labOf = (flags: UpFlags): LabConfig => ({
  id: "0123456789",
  ports: { apiserver: 6443, grpc: 6444, stores: [] },
  ...planConfig(flags, undefined, host),
});
const everything: UpFlags = {
  nodes: 2,
  fakeNodes: 50,
  nodeGroup: ["small,max=5"],
  storeReplicas: 5,
  apiservers: 2,
  dnsReplicas: 3,
  compact: true,
  nodeCpus: 0.5,
  nodeMemory: 2 ** 30,
  nodeDisk: 2 ** 31,
  evictionAfter: 0,
  pullThrough: false,
  publish: [{ port: 8080, target: { nodePort: 30_080 } }],
  ipFamilies: ["ipv4", "ipv6"],
  egress: true,
  allowHostPort: [{ port: 5432, protocol: "tcp" }],
  clock: 60,
};

describe("the configuration of a lab", () => {
  it("isolates the nodes of a new lab, and keeps what an existing lab has", () => {
    const shared = { ...planConfig({ isolateNodes: false }, undefined, host), id: "", ports: { apiserver: 0, grpc: 0, stores: [] } };
    expect(planConfig({}, undefined, host).isolateNodes).toBe(true);
    expect(planConfig({}, shared, host).isolateNodes).toBeUndefined();
    expect(planConfig({ isolateNodes: true }, shared, host).isolateNodes).toBe(true);
  });

  it("has no keys for what is off by default", () => {
    expect(planConfig({}, undefined, host)).toStrictEqual({
      isolateNodes: true,
      nodes: 3,
      storeReplicas: 3,
      containerRuntime: "embedded",
      egress: "default",
      hasEgress: true,
      usesSlirp: true,
    });
    expect(planConfig({ compact: true }, undefined, host).storeReplicas).toBe(1);
  });

  it("stores every flag", () =>
    expect(planConfig(everything, undefined, host)).toStrictEqual({
      isolateNodes: true,
      nodes: 2,
      fakeNodes: 50,
      nodeGroups: ["small,max=5"],
      storeReplicas: 5,
      apiservers: 2,
      dnsReplicas: 3,
      isCompact: true,
      containerRuntime: "embedded",
      nodeCPUs: 0.5,
      nodeMemoryBytes: 2 ** 30,
      nodeDiskBytes: 2 ** 31,
      evictionAfterSeconds: 0,
      pullThrough: false,
      published: everything.publish,
      hasIPv6: true,
      egress: "on",
      hasEgress: true,
      usesSlirp: true,
      allowedHostPorts: everything.allowHostPort,
      clock: { rate: 60, sinceMs: host.nowMs },
    }));

  it.each([{}, everything])("is kept by a later start with no flags or the same ones", (flags) => {
    const last = { ...labOf(everything), joinAddress: { address: "192.0.2.1", port: 6443 } };
    const { id, ports } = last;
    expect({ id, ports, ...planConfig(flags, last, { ...host, nowMs: 2_000_000 }) }).toStrictEqual(last);
  });

  it("returns to the defaults when a later start asks for them", () => {
    const flags = { fakeNodes: 0, nodeGroup: [], apiservers: 1, dnsReplicas: 1, compact: false, egress: false, pullThrough: true };
    const keys = Object.keys(planConfig(flags, labOf(everything), host));
    const reset = ["fakeNodes", "nodeGroups", "apiservers", "dnsReplicas", "isCompact", "hasEgress", "pullThrough"];
    expect(keys.filter((key) => reset.includes(key))).toEqual([]);
  });

  it("keeps the names of the lab's fake nodes, also from node groups", () => {
    const last = { ...labOf({ fakeNodes: 2 }), fakeNodePrefix: "old-" };
    expect(planConfig({ fakeNodes: 3 }, last, host)).toMatchObject({ fakeNodes: 3, fakeNodePrefix: "old-" });
    expect(() => planConfig({ nodeGroup: ["old,max=2"] }, last, host)).toThrow("fake nodes are named old-N");
  });

  it("drops the real nodes that no longer fit their group", () => {
    const groupNodes = [1, 2].map((n) => ({ name: `work-${n}`, group: "work", address: `10.200.4.${n}` }));
    const last = { ...labOf({ nodeGroup: ["work,kind=real,max=2"] }), groupNodes };
    expect(planConfig({ nodeGroup: ["work,kind=real,max=1"] }, last, host).groupNodes).toEqual(groupNodes.slice(0, 1));
  });

  it.each<[UpFlags, string]>([
    [{ storeReplicas: 1 }, "--store-replicas: this lab was created with 3 store replicas"],
    [{ ipFamilies: ["ipv4", "ipv6"] }, "--ip-families: this lab was created with --ip-families ipv4."],
    [{ clock: 60 }, "--clock"],
    [{ clockStart: 5 }, "--clock"],
    [{ nodeDisk: 2 ** 30 }, "--node-disk"],
  ])("cannot change %j after creation", (flags, message) =>
    expect(() => planConfig(flags, labOf({}), host)).toThrow(`Cannot change ${message}`),
  );

  it.each<[UpFlags, Partial<UpHost>, string]>([
    [{ egress: true }, { isRoot: false, slirpProblem: "slirp4netns not found" }, "--egress on: slirp4netns not found"],
    [{ nodeDisk: 2 ** 30 }, { isRoot: false }, "--node-disk needs root"],
    [{ nodeDisk: 2 ** 30 }, { hasMkfs: false }, "mkfs.ext4"],
    [{ volatileVolumes: true }, { canOpenFuse: false }, "/dev/fuse"],
    [{ nodeMemory: 2 ** 30 }, { controllers: [] }, "Cannot enforce --node-memory: no writable cgroup has the memory controller"],
    [{ nodeCpus: 1 }, { controllers: ["memory"] }, "Cannot enforce --node-cpus: no writable cgroup has the cpu controller"],
    [{ nodeCpus: 5 }, {}, "the host has only 4 CPUs"],
    [{ nodeMemory: 2 ** 34 }, {}, "the host has only 8192Mi of memory"],
    [{ containerRuntime: "containerd" }, { hasContainerd: false }, "needs the command containerd"],
    [{ nodeDisk: 1_024 }, {}, "must be at least 16Mi"],
    [{ clock: 2, containerRuntime: "containerd" }, {}, "--clock needs the embedded runtime"],
    [{ nodeGroup: ["work,kind=real,max=1"] }, { hasCgroups: false }, "node group work"],
  ])("refuses %j on a host with %j", (flags, lacking, message) =>
    expect(() => planConfig(flags, undefined, { ...host, ...lacking })).toThrow(message),
  );
});

it("the first start after a lab.json was guessed may name the settings that are otherwise fixed", () => {
  const config = planConfig({ ipFamilies: ["ipv4", "ipv6"] }, { ...labOf({}), isGuessed: true }, host);
  expect([config.hasIPv6, "isGuessed" in config]).toEqual([true, false]);
});

it("names a published port that is no NodePort", () => {
  const published = [80, 30_080].map((nodePort) => ({ port: 8080, target: { nodePort } }));
  expect(describeUnusableNodePorts({ ...labOf({}), published })).toEqual([expect.stringContaining("use --publish 8080:SERVICE:80")]);
});

describe("node limits without cgroups", () => {
  const lacking = { ...host, controllers: [] };
  const flags = { nodeMemory: 2 ** 30 };

  it.each([{}, flags])("are kept and reported for a lab that has them, with the flags %j", (given) => {
    const config = planConfig(given, labOf(flags), lacking);
    expect(config.nodeMemoryBytes).toBe(2 ** 30);
    expect(describeUnenforcedLimits(config, lacking)).toEqual([expect.stringContaining("--node-memory is not enforced")]);
    expect(describeUnenforcedLimits(config, host)).toEqual([]);
  });

  it("are the capacity of the process backend's fake nodes", () =>
    expect(describeUnenforcedLimits(planConfig({ ...flags, backend: "process" }, undefined, lacking), lacking)).toEqual([]));
});

describe("`lenj up` on a running lab", () => {
  it("accepts the flags that the lab was started with", () => expect(() => checkUnchanged(everything, labOf(everything))).not.toThrow());

  it.each(Object.entries(everything))("refuses a different %s", (flag, value) => {
    // A restart does not help with these, so it must not be the advice.
    const isFixed = ["storeReplicas", "nodeDisk", "ipFamilies", "clock"].includes(flag);
    const advice = isFixed ? "delete it with `lenj down --purge`" : "cannot change while it runs";
    expect(() => checkUnchanged({ [flag]: value }, labOf({ egress: false }))).toThrow(advice);
  });

  it("suggests `lenj scale` only if that is enough", () => {
    expect(() => checkUnchanged({ nodes: 5 }, labOf({}))).toThrow(/up with 3 nodes,.* Run `lenj scale nodes 5`, or `lenj down`/);
    expect(() => checkUnchanged({ nodes: 5, port: 1 }, labOf({}))).toThrow(/up with 3 nodes and port 6443,.* Run `lenj down`/);
  });
});

it("refuses a node group that repeats a setting other than a taint", () => {
  expect(() => parseGroups("a,max=2,cpu=1,max=3")).toThrow("node group a: max is given twice");
  expect(parseGroups("a,taint:t=1:NoSchedule,taint:t=1:NoExecute")).toHaveLength(1);
});

it("refuses a mount that would hide another", () => {
  for (const text of ["/b:/x/", "/a:/x:ro"]) expect(() => parseMounts(text, parseMounts("/a:/x"))).toThrow("/a is mounted at /x");
  expect(parseMounts("/b:/x/y", parseMounts("/a:/x"))).toHaveLength(2);
});

it("refuses a date that does not exist", () => expect(() => parseTimeMs("2025-02-30T00:00:00Z")).toThrow("a date that exists"));

it("refuses a port that is published twice", () =>
  expect(() => parsePublished("8080:b", parsePublished("8080:a"))).toThrow("published twice"));

it.each([
  ["s,label:a=1,taint:t:NoSchedule,cpu=1", []],
  ["s,label:a=2,taint:t:NoSchedule", ["keep their old labels"]],
  ["s,taint:t:NoSchedule", ["keep their old labels"]],
  ["s,label:a=1,max=1", ["keep their old labels", "above its max of 1"]],
  ["other", []],
])("says what the change to the node group %s does to its nodes", (group, lines) =>
  expect(describeGroupChanges({ nodeGroups: [group] }, { nodeGroups: ["s,label:a=1,taint:t:NoSchedule"] })).toEqual(
    lines.map((line) => expect.stringContaining(line)),
  ),
);

it("says that a new --eviction-after does not reach existing pods", () => {
  const [before, after] = [labOf({}), labOf({ evictionAfter: 10 })];
  expect(describeEvictionChange(after, before)).toEqual([expect.stringContaining("only to new pods")]);
  expect([describeEvictionChange(after, after), describeEvictionChange(after, undefined)]).toEqual([[], []]);
});

describe("flags that match a running lab", () => {
  it.each([{}, { containers: true }] as const)("turn egress off for later starts too, with %j", (backend) => {
    const running: LabConfig = { ...labOf({ egress: false }), ...backend, egress: "default" };
    expect(rememberFlags({}, running)).toEqual(running);
    expect(planConfig({}, running, host).hasEgress).toBe(true);
    expect(planConfig({}, rememberFlags({ egress: false }, running), host).hasEgress).toBeUndefined();
  });

  it("pin a port", () => expect(rememberFlags({ port: 6443 }, labOf({})).ports.chosen).toEqual(["--port"]));
});
