import { type ClusterRequest, convertClusterFile } from "./cluster-file.js";

const request: ClusterRequest = { portMin: 1_024, hasFlag: (_, flag) => flag !== "unknown", logDirectoryOf: (_, node) => `/logs/${node}` };
const convert = (text: string, more: Partial<ClusterRequest> = {}) =>
  convertClusterFile(`kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n${text}`, { ...request, ...more });
const argsOf = (text: string) => {
  const { flags, ignored } = convert(text);
  return { ...Object.fromEntries(Object.entries(flags.components ?? {}).map(([name, { args }]) => [name, args])), ignored };
};

it("has one control plane node without a file", () =>
  expect(convertClusterFile(undefined, request)).toMatchObject({
    flags: { nodes: 1, kind: { name: "kind", controlPlanes: 1 } },
    ignored: [],
  }));

it("numbers nodes by role, in the order of the file", () => {
  const { flags, ignored } = convert(`
name: a
networking: { ipFamily: dual, kubeProxyMode: iptables, apiServerPort: 7443 }
nodes:
  - { role: worker, image: "kindest/node:v1.34.3@sha256:ab" }
  - extraPortMappings: [{ containerPort: 53, hostPort: 5353, protocol: UDP, listenAddress: "::1" }]
  - role: worker
    labels: { a: 1.10 }
    extraMounts: [{ hostPath: data, containerPath: /data, readOnly: true }]
    extraPortMappings: [{ containerPort: 80 }]
`);
  expect(ignored).toEqual([expect.stringContaining("all nodes have the version of kindest/node:v1.34.3")]);
  expect(flags).toMatchObject({ nodes: 3, port: 7443, kubernetesVersion: "1.34", ipFamilies: ["ipv4", "ipv6"] });
  expect(flags.components).toEqual({ "a-worker2/kubelet": { args: ["--node-labels=a=1.10"] } });
  expect(flags.mount).toEqual([{ hostPath: "./data", nodePath: "/data", readOnly: true, node: "a-worker2" }]);
  expect(flags.kind.portMappings).toEqual([
    { listenAddress: "::1", hostPort: 5353, protocol: "udp", node: 1, nodePort: 53 },
    { listenAddress: "0.0.0.0", hostPort: 0, protocol: "tcp", node: 3, nodePort: 80 },
  ]);
});

it("lets the flags override the file", () =>
  expect(
    convert("name: a\nnodes: [{ image: kindest/node:v1.20.0 }]", { name: "b", image: "mirror:5000/node:v1.37.0-rc.1" }).flags,
  ).toMatchObject({
    kind: { name: "b" },
    kubernetesVersion: "1.37",
  }));

it("serves another address of the API server by a port mapping", () =>
  expect(convert("networking: { apiServerAddress: '::', apiServerPort: 7443 }").flags).toMatchObject({
    port: 0,
    kind: { endpoint: "[::]:7443", certSANs: ["::"], portMappings: [{ hostPort: 7443, node: 1, nodePort: 6443 }] },
  }));

it("gives each patch to the nodes that kind gives it to", () =>
  expect(
    argsOf(`
kubeadmConfigPatches:
  - "{ kind: JoinConfiguration, nodeRegistration: { kubeletExtraArgs: { v: '3' } } }"
  - "{ kind: KubeProxyConfiguration, metricsBindAddress: 0.0.0.0 }"
  - "{ kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/v1beta2, scheduler: { extraArgs: { v: '9' } } }"
nodes:
  - kubeadmConfigPatches:
      - "{ kind: InitConfiguration, nodeRegistration: { taints: [] } }"
      - |
        kind: ClusterConfiguration
        apiServer: { extraArgs: { audit-log-path: /var/log/audit.log, unknown: a } }
        scheduler: { extraArgs: [{ name: bind-address, value: 0.0.0.0 }] }
  - { role: worker, kubeadmConfigPatches: ["{ kind: KubeletConfiguration, maxPods: 9 }"] }
`),
  ).toEqual({
    apiserver: ["--audit-log-path=/logs/kind-control-plane/audit.log"],
    proxy: ["--metrics-bind-address=0.0.0.0:10249"],
    "kind-control-plane/kubelet": ["--register-with-taints="],
    "kind-worker/kubelet": ["--v=3"],
    ignored: ["nodes[0].kubeadmConfigPatches[1].apiServer.extraArgs.unknown"],
  }));

it("applies JSON patches that set values, and names the others", () => {
  const entry = (patch: string) => `{ group: kubeadm.k8s.io, version: v1beta3, kind: ClusterConfiguration, patch: "[${patch}]" }`;
  const text = `kubeadmConfigPatchesJSON6902: [${entry("{ op: add, path: /apiServer/certSANs/-, value: docker }")}, ${entry("{ op: remove, path: /etcd }")}]`;
  const { flags, ignored } = convert(text);
  expect(flags.kind.certSANs).toEqual(["docker"]);
  expect(ignored).toContain("kubeadmConfigPatchesJSON6902[1].patch");
});

it("serves the store's metrics at the port of a patch", () => {
  const patch = "{ kind: ClusterConfiguration, etcd: { local: { extraArgs: { listen-metrics-urls: 'http://0.0.0.0:2382' } } } }";
  expect(convert(`kubeadmConfigPatches: ["${patch}"]`)).toMatchObject({ flags: { kind: { storeMetricsPort: 2382 } }, ignored: [] });
});

it("gives a mounted pair of service account keys to all that sign or verify tokens", () => {
  const mounts = ["key", "pub"].map((type) => `{ hostPath: /own.${type}, containerPath: /etc/kubernetes/pki/sa.${type} }`);
  const patch =
    "{ kind: ClusterConfiguration, controllerManager: { extraArgs: { service-account-private-key-file: /etc/kubernetes/pki/sa.key } } }";
  const argsWith = (some: string[]) => argsOf(`nodes: [{ extraMounts: [${some}], kubeadmConfigPatches: ["${patch}"] }]`);
  expect(argsWith(mounts)).toEqual({
    apiserver: ["--service-account-key-file=/own.pub", "--service-account-signing-key-file=/own.key"],
    "controller-manager": ["--service-account-private-key-file=/own.key"],
    ignored: [],
  });
  expect(argsWith(mounts.slice(0, 1))).toEqual({ ignored: [expect.stringContaining("sa.key is mounted, but")] });
});

it("leaves gates and APIs to the components", () =>
  expect(argsOf("featureGates: { A: yes, B: false }\nruntimeConfig: { api/alpha: 'false' }")).toMatchObject({
    apiserver: ["--feature-gates=A=true,B=false", "--runtime-config=api/alpha=false"],
    kubelet: ["--feature-gates=A=true,B=false"],
    ignored: [],
  }));

it("names what it ignores", () =>
  expect(
    convert(`
networking: { disableDefaultCNI: true, podSubnet: 192.168.0.0/16 }
containerdConfigPatches:
  - |
    [plugins."io.containerd.grpc.v1.cri".registry]
      config_path = "/etc/containerd/certs.d"
    [plugins."io.containerd.grpc.v1.cri".registry.mirrors."localhost:5001"]
      endpoint = ["http://kind-registry:5000"]
    [plugins.cri.registry.mirrors."docker.io"]
      endpoint = ["http://cache:5000"]
nodes: [{ extraPortMappings: [{ containerPort: 80, hostPort: 80 }, { containerPort: 9, protocol: SCTP }] }]
`).ignored,
  ).toEqual([
    "networking.disableDefaultCNI",
    "networking.podSubnet",
    "containerdConfigPatches[0].plugins.cri.registry.mirrors.docker.io.endpoint[0]",
    expect.stringMatching(/extraPortMappings\[0\] .*ip_unprivileged_port_start=80/),
    expect.stringMatching(/extraPortMappings\[1\] .*TCP and UDP/),
  ]));

it.each([
  ["/var/local-path-provisioner", 1],
  ["/var/lib/etcd/", 1],
  ["/var/lib/kubelet/config.json", 1],
  ["/etc/kubernetes/pki/ca.key", 1],
  ["/etc/kubernetes/pki/dex.crt", 0],
  ["/etc/kubernetes/manifests", 0],
  ["/etc/kubernetes/pki/sa.key", 1],
  ["/etc/resolv.conf", 1],
  ["/kindly", 0],
])("says whether a mount at %s misses its purpose", (path, count) =>
  expect(convert(`nodes: [{ extraMounts: [{ hostPath: /a, containerPath: ${path} }] }]`).ignored).toEqual(
    Array(count).fill(expect.stringContaining(`nodes[0].extraMounts[0] (${path} is mounted, but`)),
  ),
);

it.each([
  ["name: Big", "'Big' is not a valid cluster name"],
  [`name: ${"a".repeat(50)}`, "at most 63 characters"],
  ["nodes: [{ role: worker }]", "must have at least one control-plane node"],
  ["nodes: 3", "nodes must be a list"],
  ["nodes: [worker]", "nodes[0] must be a mapping"],
  ["nodes: [{ lables: }]", 'unknown field nodes[0].lables. Did you mean "labels"?'],
  ["extraPortMappings: []", "unknown field extraPortMappings."],
  ["nodes: [{ extraMounts: { hostPath: /a } }]", "nodes[0].extraMounts must be a list"],
  ["featureGates: { A: [true] }", "featureGates.A must be a string"],
  ["nodes: [{ image: kindest/node:v1.29.0 }]", "Lenj emulates Kubernetes 1.33 to 1.37"],
  ["nodes: [{ image: my-node }]", "override it with --image"],
  ["nodes: [{ image: n:v1.33.0 }, { role: worker, image: n:v1.34.0 }]", "1.33 and 1.34"],
  ["nodes: [{ extraPortMappings: [{ containerPort: 70000 }] }]", "nodes[0].extraPortMappings[0].containerPort: invalid port number: 70000"],
  ["nodes: [{ extraMounts: [{ hostPath: /a }] }]", "nodes[0].extraMounts[0] needs"],
  ["networking: { ipFamily: ipv6 }", "IPv6-only"],
  ["containerdConfigPatches: ['[a']", "containerdConfigPatches[0]: "],
])("refuses %s", (text, problem) => expect(() => convert(text)).toThrow(problem));

it("reads nulls and merge keys as kind does", () =>
  expect(
    convert("featureGates: null\nnetworking: ~\nnodes: [{ labels: }, &a { role: worker }, { <<: *a, extraMounts: null }]"),
  ).toMatchObject({ flags: { nodes: 3 }, ignored: [] }));

it("refuses another kind of file", () => expect(() => convertClusterFile("nodes: 2", request)).toThrow("unknown apiVersion"));
