import { type KubeletOptions, kubeletFlags, validateOptions } from "../options.js";
import { decideConfig } from "./config.js";
import { readConfiguration } from "./config-file.js";

const camelCase = (flag: string): string => flag.replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());

const head = "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\n";
const problem = (text: string): string => {
  try {
    return JSON.stringify(readConfiguration(text));
  } catch (error) {
    return (error as Error).message;
  }
};

describe("readConfiguration()", () => {
  it("sets options in the form of their flags", () => {
    const { settings, unknown, idle } = readConfiguration(`${head}
clusterDNS: [10.96.0.10]
syncFrequency: 1m30s
healthzPort: 0
seccompDefault: yes
registerWithTaints: [{key: dedicated, value: db, effect: NoSchedule}, {key: new, effect: NoExecute}]
evictionHard: {memory.available: 200Mi, nodefs.available: 15%}
evictionSoft: {memory.available: 500Mi}
evictionSoftGracePeriod: {memory.available: 1m30s}
evictionMaxPodGracePeriod: 60
authentication: {x509: {clientCAFile: /ca.crt}, anonymous: {enabled: false}}
`);
    expect(Object.fromEntries(settings)).toEqual({
      clusterDns: ["10.96.0.10"],
      syncFrequency: 90_000,
      healthzPort: 0,
      seccompDefault: true,
      registerWithTaints: ["dedicated=db:NoSchedule", "new:NoExecute"],
      evictionHard: "memory.available<200Mi,nodefs.available<15%",
      evictionSoft: "memory.available<500Mi",
      evictionSoftGracePeriod: { "memory.available": "1m30s" },
      evictionMaxPodGracePeriod: 60,
      clientCaFile: "/ca.crt",
      anonymousAuth: false,
    });
    expect([unknown, idle]).toEqual([[], []]);
  });

  it("takes the zeros of a file that kubeadm wrote for defaults", () => {
    const zeros = ["syncFrequency: 0s", "fileCheckFrequency: 0s", "nodeStatusUpdateFrequency: 0s", "cpuManagerReconcilePeriod: 0s"];
    const groups = ["logging: {flushFrequency: 0, options: {json: {infoBufferSize: '0'}}}", "memorySwap: {}", "port: 0"];
    const { settings, idle } = readConfiguration(head + [...zeros, ...groups].join("\n"));
    expect([...settings.keys()]).toEqual([]);
    expect(idle).toEqual([]);
  });

  it("tells that it starts with swap and on cgroup v1 only to those who ask it not to", () => {
    const read = (value: boolean) => readConfiguration(`${head}failSwapOn: ${value}\nfailCgroupV1: ${value}`);
    expect(read(true)).toMatchObject({ unknown: [], idle: ["failSwapOn", "failCgroupV1"] });
    expect(read(false)).toMatchObject({ unknown: [], idle: [] });
  });

  it("tells of what means nothing and of what does nothing", () => {
    const { unknown, idle } = readConfiguration(
      `${head}maxpods: 5\nauthentication: {webhok: {}}\ntopologyManagerPolicy: restricted\nhairpinMode: promiscuous-bridge\nevictionHard: {imagefs.available: 15%, pid.available: 0%}\nmaxPods: 5\nmaxPods: 6`,
    );
    expect(unknown).toEqual([
      'line 9: key "maxPods" already set in map',
      'unknown field "maxpods"',
      'unknown field "authentication.webhok"',
    ]);
    expect(idle).toEqual(["topologyManagerPolicy", "evictionHard.imagefs.available: 15%"]);
  });

  it.each([
    ["clusterDNS: 10.96.0.10", "json: cannot unmarshal string into Go struct field KubeletConfiguration.clusterDNS of type []string"],
    ["maxPods: abc", "json: cannot unmarshal string into Go struct field KubeletConfiguration.maxPods of type int32"],
    ["syncFrequency: 10", "json: cannot unmarshal number into Go struct field KubeletConfiguration.syncFrequency of type metav1.Duration"],
    ["syncFrequency: 10 seconds", 'syncFrequency: time: unknown unit " seconds" in duration "10 seconds"'],
    ["kubeReserved: {cpu: 1}", "json: cannot unmarshal number into Go struct field KubeletConfiguration.kubeReserved.cpu of type string"],
    ["evictionHard: {memory.available: lots}", 'evictionHard.memory.available: "lots" is neither a quantity nor a percentage'],
    ["registerWithTaints: [{key: a}]", 'registerWithTaints[0]: invalid taint: key and effect are required, got {"key":"a"}'],
  ])("names the field: %s", (line, message) => {
    expect(problem(head + line)).toBe(message);
  });

  it("leaves no interval at nothing, and no amount unread", () => {
    const flags = Object.entries(kubeletFlags).map(([flag, { default: value }]) => [camelCase(flag), value]);
    const defaults = { ...Object.fromEntries(flags), kubeconfig: "k" } as KubeletOptions;
    expect(validateOptions(defaults)).toEqual([]);
    expect(
      validateOptions({ ...defaults, evictionSoft: "memory.available<1Gi", evictionSoftGracePeriod: { "nodefs.available": "-1s" } }),
    ).toEqual([
      "grace period must be specified for the soft eviction threshold memory.available",
      "invalid eviction grace period specified for nodefs.available: -1s, must be a positive value",
    ]);
    expect(validateOptions({ ...defaults, syncFrequency: 0, imageGcLowThreshold: 90, kubeReserved: { cpu: "lots" } })).toEqual([
      "--sync-frequency must be greater than 0",
      "--image-gc-low-threshold 90 must be less than --image-gc-high-threshold 85",
      '--kube-reserved cpu: "lots" is not a quantity',
    ]);
    expect(validateOptions({ ...defaults, systemReserved: { memroy: "1Gi", pid: "100" } })).toEqual([
      expect.stringContaining('--system-reserved: cannot reserve "memroy" resource'),
    ]);
  });

  it("takes the reserved CPUs out of what is allocatable, instead of the reserved amounts", () => {
    const flags = Object.entries(kubeletFlags).map(([flag, { default: value }]) => [camelCase(flag), value]);
    const options = { ...Object.fromEntries(flags), nodeIp: "10.0.0.1", kubeReserved: { cpu: "500m" } } as KubeletOptions;
    expect(["", "0,2-3"].map((reservedCpus) => decideConfig({ ...options, reservedCpus }).reserved.milliCPU)).toEqual([500, 3_000]);
  });

  it("reserves of each memory node what the node reserves altogether", () => {
    const flags = Object.entries(kubeletFlags).map(([flag, { default: value }]) => [camelCase(flag), value]);
    const defaults = { ...Object.fromEntries(flags), kubeconfig: "k", kubeReserved: { memory: "1Gi" } } as KubeletOptions;
    const problems = (reservedMemory: string, memoryManagerPolicy = "Static"): string[] =>
      validateOptions({ ...defaults, memoryManagerPolicy, reservedMemory });
    const { settings } = readConfiguration(
      `${head}reservedMemory: [{numaNode: 0, limits: {memory: 1Gi}}, {numaNode: 1, limits: {memory: 100Mi}}]`,
    );
    expect(settings.get("reservedMemory")).toBe("0:memory=1Gi;1:memory=100Mi");
    expect(problems("0:memory=1Gi;1:memory=100Mi")).toEqual([]);
    expect(problems("")).toEqual([
      '--reserved-memory: the total amount "0" of type "memory" is not equal to the value "1124Mi" determined by Node Allocatable feature',
    ]);
    expect(problems("0:memory=0,memory=1124Mi", "None")).toEqual([
      '--reserved-memory: reserved memory may not be zero for NUMA node 0 and resource "memory"',
      '--reserved-memory: the reserved memory has a duplicate value for NUMA node 0 and resource "memory"',
    ]);
    expect(problems("a:memory=1Gi")).toEqual(["--reserved-memory: failed to convert the NUMA node ID, expected integer, got a"]);
    expect(problems("0:cpu=1")).toEqual(['--reserved-memory: memory type conversion error, unknown type: "cpu"']);
    expect(problems("", "static")).toEqual(['--memory-manager-policy: unknown policy: "static"']);
  });

  it("refuses what is no KubeletConfiguration", () => {
    expect(problem("")).toBe("Object 'Kind' is missing: expected a KubeletConfiguration");
    expect(problem("# a comment\n")).toBe("Object 'Kind' is missing: expected a KubeletConfiguration");
    expect(problem("kind: Pod\napiVersion: v1")).toBe('no kind "Pod" is registered for version "v1"');
    expect(problem("- a")).toBe("json: cannot unmarshal array into Go value of type v1beta1.KubeletConfiguration");
  });
});
