import { type ClusterRequest, convertClusterFile } from "./cluster-file.js";

const request: ClusterRequest = {
  defaultVersion: "1.36",
  honoursFlag: (_, flag) => flag !== "unknown",
  logDirectoryOf: (_, node) => `/logs/${node}`,
};
const convert = (text: string, more: Partial<ClusterRequest> = {}) =>
  convertClusterFile(`kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n${text}`, { ...request, ...more });
const argsOf = (text: string) => {
  const { flags, refused } = convert(text);
  return { ...Object.fromEntries(Object.entries(flags.components ?? {}).map(([name, { args }]) => [name, args])), refused };
};

it("has one control plane node without a file", () =>
  expect(convertClusterFile(undefined, request)).toMatchObject({
    flags: { nodes: 1, kind: { name: "kind", controlPlanes: 1 } },
    refused: [],
  }));

it("takes the ranges and the network from the file, or from a patch", () => {
  const { flags, refused } = convert(`
networking: { disableDefaultCNI: true, kubeProxyMode: none, podSubnet: 192.168.0.0/16 }
kubeadmConfigPatches: ["{ kind: ClusterConfiguration, networking: { serviceSubnet: 10.0.0.0/16 } }"]
`);
  expect(flags).toMatchObject({ podSubnet: "192.168.0.0/16", serviceSubnet: "10.0.0.0/16", podNetwork: false, serviceProxy: false });
  expect(refused).toEqual([]);
});

it.each(["kind: InitConfiguration, skipPhases: [preflight, addon/kube-proxy]", "kind: ClusterConfiguration, proxy: { disabled: true }"])(
  "has no Service proxy with %s",
  (patch) => expect(convert(`kubeadmConfigPatches: ["{ ${patch} }"]`)).toMatchObject({ flags: { serviceProxy: false }, refused: [] }),
);

it.each(["networking: { kubeProxyMode: nftables }", 'kubeadmConfigPatches: ["{ kind: KubeProxyConfiguration, mode: nftables }"]'])(
  "serves node ports only at a node's primary address with %s",
  (text) => expect(argsOf(text)).toEqual({ proxy: ["--nodeport-addresses=primary"], refused: [] }),
);

it("numbers nodes by role, in the order of the file", () => {
  const { flags, refused } = convert(`
name: a
networking: { ipFamily: dual, kubeProxyMode: iptables, apiServerPort: 7443 }
nodes:
  - { role: worker, image: "kindest/node:v1.34.3@sha256:ab" }
  - image: kindest/node:v1.34.0
    extraPortMappings: [{ containerPort: 53, hostPort: 5353, protocol: UDP, listenAddress: "::1" }]
  - role: worker
    image: kindest/node:v1.34.0
    labels: { a: 1.10 }
    extraMounts: [{ hostPath: data, containerPath: /data, readOnly: true }]
    extraPortMappings: [{ containerPort: 80 }]
`);
  expect(refused).toEqual([]);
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

it.each(["docker.io/kindest/node", "mirror:5000/node:v1.36.0"])("knows the version of kind's image %s by its digest", (name) => {
  const image = `${name}@sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0`;
  expect(convert("", { image })).toMatchObject({ flags: { kubernetesVersion: "1.35" }, refused: [] });
});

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
    refused: ["nodes[0].kubeadmConfigPatches[1].apiServer.extraArgs.unknown"],
  }));

it("applies JSON patches that set values, and refuses the others", () => {
  const entry = (patch: string) => `{ group: kubeadm.k8s.io, version: v1beta4, kind: ClusterConfiguration, patch: "[${patch}]" }`;
  const text = `kubeadmConfigPatchesJSON6902: [${entry("{ op: add, path: /apiServer/certSANs/-, value: docker }")}, ${entry("{ op: remove, path: /etcd }")}]`;
  const { flags, refused } = convert(text);
  expect(flags.kind.certSANs).toEqual(["docker"]);
  expect(refused).toContain("kubeadmConfigPatchesJSON6902[1].patch");
});

it("serves the store's metrics at the port of a patch", () => {
  const patch = "{ kind: ClusterConfiguration, etcd: { local: { extraArgs: { listen-metrics-urls: 'http://0.0.0.0:2382' } } } }";
  expect(convert(`kubeadmConfigPatches: ["${patch}"]`)).toMatchObject({ flags: { kind: { storeMetricsPort: 2382 } }, refused: [] });
});

it("gives a mounted pair of service account keys to all that sign or verify tokens", () => {
  const mounts = ["key", "pub"].map((type) => `{ hostPath: /own.${type}, containerPath: /etc/kubernetes/pki/sa.${type} }`);
  const patch =
    "{ kind: ClusterConfiguration, controllerManager: { extraArgs: { service-account-private-key-file: /etc/kubernetes/pki/sa.key } } }";
  const argsWith = (some: string[]) => argsOf(`nodes: [{ extraMounts: [${some}], kubeadmConfigPatches: ["${patch}"] }]`);
  expect(argsWith(mounts)).toEqual({
    apiserver: ["--service-account-key-file=/own.pub", "--service-account-signing-key-file=/own.key"],
    "controller-manager": ["--service-account-private-key-file=/own.key"],
    refused: [],
  });
  expect(argsWith(mounts.slice(0, 1))).toMatchObject({ refused: [expect.stringContaining("sa.key would have no effect")] });
});

it("leaves gates and APIs to the components", () =>
  expect(argsOf("featureGates: { A: yes, B: false }\nruntimeConfig: { api/alpha: 'false' }")).toMatchObject({
    apiserver: ["--feature-gates=A=true,B=false", "--runtime-config=api/alpha=false"],
    kubelet: ["--feature-gates=A=true,B=false"],
    refused: [],
  }));

const patched = (patch: string): string => `kubeadmConfigPatches: [${JSON.stringify(`{ ${patch} }`)}]`;
const containerd = (toml: string): string => `containerdConfigPatches: [${JSON.stringify(toml)}]`;
const cri = 'plugins."io.containerd.grpc.v1.cri"';

it("takes the cluster's domain from a patch, also for the API server's certificate", () =>
  expect(convert(patched("kind: ClusterConfiguration, networking: { dnsDomain: corp.test }"))).toMatchObject({
    flags: { kind: { dnsDomain: "corp.test", certSANs: ["kubernetes.default.svc.corp.test"] } },
    refused: [],
  }));

it("keeps a store's data on the host if its node has that directory in a mount", () => {
  const node = (path: string): string => `{ extraMounts: [{ hostPath: /host, containerPath: ${path} }] }`;
  const nodes = `nodes: [${node("/var/lib/etcd/")}, ${node("/data")}, {}]`;
  expect(argsOf(nodes)).toEqual({ "store-1": ["--data-dir=/host"], refused: [] });
  expect(argsOf(`${nodes}\n${patched("kind: ClusterConfiguration, etcd: { local: { dataDir: /data/etcd } }")}`)).toEqual({
    "store-1": [],
    "store-2": ["--data-dir=/host/etcd"],
    refused: [],
  });
});

it.each([
  ["[]", []],
  ["[.]", []],
  ["[a.test, B.test.]", ["a.test", "B.test."]],
  ["null", undefined],
])("reads the search domains %s", (text, expected) =>
  expect(convert(`networking: { dnsSearch: ${text} }`).flags.kind.dnsSearch).toEqual(expected),
);

it("refuses all settings that it cannot honour at once", () =>
  expect(
    convert(`
networking: { kubeProxyMode: ipvs, podSubnet: 192.168.0.0, serviceSubnet: "fd00::/112" }
nodes: [{ extraPortMappings: [{ containerPort: 9, protocol: SCTP }], extraMounts: [{ hostPath: /a, containerPath: /a, propagation: Bidirectional }] }]
`).refused,
  ).toEqual([
    "networking.kubeProxyMode",
    "nodes[0].extraPortMappings[0].protocol",
    "nodes[0].extraMounts[0].propagation",
    ...["podSubnet", "serviceSubnet"].map((key) => expect.stringMatching(`^networking.${key}: .* an IPv4 range`)),
  ]));

it.each([
  ["nodes: [{ image: kindest/node:v1.29.0 }]", "nodes[0].image: Lenj emulates Kubernetes 1.33 to 1.37"],
  ["nodes: [{ image: 'kindest/node@sha256:1234' }]", "sha256:1234 names none"],
  ["nodes: [{ image: my-node }]", "my-node names none"],
  ["nodes: [{ image: n:v1.33.0 }, { role: worker, image: n:v1.34.0 }]", "1.33 and 1.34"],
  ["nodes: [{ image: n:v1.33.0 }, { role: worker }]", "1.33 and 1.36"],
  ["nodes: [{}, {}]", "1, 3 or 5 nodes, but has 2"],
  ["networking: { ipFamily: ipv6 }", "IPv6-only"],
  ["networking: { kubeProxyMode: ipvs }", "networking.kubeProxyMode"],
  [patched("kind: InitConfiguration, skipPhases: [preflight, addon/coredns]"), "skipPhases[1]"],
  [patched("kind: ClusterConfiguration, apiServer: { extraArgs: [{ name: unknown, value: a }] }"), "extraArgs[0] (unknown)"],
  [patched("kind: ClusterConfiguration, apiServer: { extraVolumes: [{ hostPath: /a, mountPath: /etc/hosts }] }"), "mountPath"],
  [patched("kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/v1beta4, scheduler: { extraArgs: { v: '4' } }"), "extraArgs.v"],
  [patched("kind: KubeletConfiguration, topologyManagerPolicy: restricted"), "topologyManagerPolicy"],
  [patched("kind: KubeletConfiguration, failSwapOn: true"), "failSwapOn"],
  [patched("kind: KubeProxyConfiguration, nodePortAddresses: [10.0.0.0/8]"), "nodePortAddresses[0]"],
  [containerd(`[${cri}.registry.mirrors."docker.io"]\nendpoint = ["http://cache:5000"]`), "mirrors.docker.io.endpoint[0]"],
  [containerd(`[${cri}.registry.configs."localhost:5001".auth]\npassword = "a"`), "auth.password"],
  [containerd(`[${cri}.registry]\nconfig_path = "/mounted"`), "config_path"],
  [containerd(`[${cri}.containerd.runtimes.runsc]\nruntime_type = "io.containerd.runsc.v1"`), "runsc.runtime_type"],
  ["containerdConfigPatchesJSON6902: ['[]']", "containerdConfigPatchesJSON6902[0]"],
])("refuses %s by name", (text, name) => expect(convert(text).refused).toEqual([expect.stringContaining(name)]));

it.each([
  "networking: { disableDefaultCNI: false, kubeProxyMode: '', podSubnet: 10.244.0.0/16, serviceSubnet: 10.96.0.0/16, ipFamily: ipv4 }",
  "nodes: [{ extraMounts: [{ hostPath: /a, containerPath: /a, selinuxRelabel: true, propagation: None }] }]\n---\na: b",
  patched(
    "kind: InitConfiguration, nodeRegistration: { criSocket: 'unix:///run/containerd/containerd.sock', ignorePreflightErrors: [all] }",
  ),
  patched("kind: ClusterConfiguration, etcd: { local: { dataDir: /tmp/etcd } }, scheduler: { extraArgs: { profiling: 'false' } }"),
  patched("kind: KubeletConfiguration, failSwapOn: false, hairpinMode: promiscuous-bridge, kubeAPIQPS: 99, logging: { format: json }"),
  patched("kind: KubeProxyConfiguration, mode: iptables, conntrack: { maxPerCore: 0 }, ipvs: { strictARP: true }"),
  patched("kind: Misspelled, a: b"),
  patched("kind: JoinConfiguration, skipPhases: [all]"),
  "kubeadmConfigPatchesJSON6902: [{ group: kubeadm.k8s.io, version: v1beta2, kind: ClusterConfiguration, patch: '[{ op: remove, path: /a }]' }]",
  containerd(`[${cri}.registry]\nconfig_path = "/etc/containerd/certs.d"`),
  containerd(`[${cri}.registry.mirrors."localhost:5001"]\nendpoint = ["http://kind-registry:5000"]`),
  containerd(`version = 3\n[${cri}]\nenable_cdi = true`),
])("accepts %s, which changes nothing", (text) => expect(argsOf(text)).toEqual({ refused: [] }));

it.each([
  ["v1beta3", "1.35", { v: "4" }, true],
  ["v1beta3", "1.36", { v: "4" }, false],
  ["v1beta4", "1.35", [{ name: "v", value: "4" }], false],
  ["v1beta4", "1.37", [{ name: "v", value: "4" }], true],
])("applies a patch of %s to Kubernetes %s only if kind does", (version, release, extraArgs, isApplied) => {
  const text = patched(`kind: ClusterConfiguration, apiVersion: kubeadm.k8s.io/${version}, scheduler: ${JSON.stringify({ extraArgs })}`);
  for (const { flags, refused } of [convert(text, { image: `n:v${release}.0` }), convert(text, { defaultVersion: release })])
    expect([flags.components, refused]).toEqual([isApplied ? { scheduler: { args: ["--v=4"] } } : {}, []]);
});

it("keeps the taint of the control plane beside those of a kubelet's flag", () =>
  expect(
    argsOf(`
${patched("kind: InitConfiguration, nodeRegistration: { kubeletExtraArgs: { register-with-taints: 'a=b:NoExecute' } }")}
nodes: [{}, { role: worker }]`),
  ).toEqual({
    "kind-control-plane/kubelet": ["node-role.kubernetes.io/control-plane:NoSchedule", "a=b:NoExecute"].map(
      (one) => `--register-with-taints=${one}`,
    ),
    refused: [],
  }));

it("lets a patch replace the labels of a node, and converts nested fields of the kubelet", () =>
  expect(
    argsOf(`
${patched("kind: KubeletConfiguration, authentication: { anonymous: { enabled: true } }, featureGates: { A: true }")}
nodes: [{ labels: { a: b }, ${patched("kind: InitConfiguration, nodeRegistration: { kubeletExtraArgs: { node-labels: ingress-ready=true } }")} }]`),
  ).toEqual({
    "kind-control-plane/kubelet": ["--node-labels=ingress-ready=true"],
    kubelet: ["--feature-gates=A=true", "--anonymous-auth=true"],
    refused: [],
  }));

it.each([
  ["/var/local-path-provisioner", 0],
  ["/var/lib/etcd/", 0],
  ["/var/lib/etcd/member", 1],
  ["/var/lib/kubelet/config.json", 0],
  ["/root/.docker/config.json", 1],
  ["/etc/kubernetes/pki/ca.key", 1],
  ["/etc/kubernetes/pki/dex.crt", 0],
  ["/etc/kubernetes/manifests", 0],
  ["/etc/kubernetes/pki/sa.key", 1],
  ["/etc/resolv.conf", 1],
  ["/kindly", 0],
])("says whether a mount at %s misses its purpose", (path, count) =>
  expect(convert(`nodes: [{ extraMounts: [{ hostPath: /a, containerPath: ${path} }] }]`).refused).toEqual(
    Array(count).fill(expect.stringContaining(`nodes[0].extraMounts[0]: a mount at ${path} would`)),
  ),
);

it.each([
  ["name: Big", "'Big' is not a valid cluster name"],
  [`name: ${"a".repeat(50)}`, "at most 63 characters"],
  ["nodes: [{ role: worker }]", "must have at least one control-plane node"],
  [patched("kind: ClusterConfiguration, networking: { dnsDomain: Corp_ }"), "networking.dnsDomain must be a domain name"],
  ["networking: { dnsSearch: [a b] }", '"a b" is not a valid domain'],
  ["nodes: 3", "nodes must be a list"],
  ["nodes: [worker]", "nodes[0] must be a mapping"],
  ["nodes: [{ lables: }]", 'unknown field nodes[0].lables. Did you mean "labels"?'],
  ["extraPortMappings: []", "unknown field extraPortMappings."],
  ["nodes: [{ extraMounts: { hostPath: /a } }]", "nodes[0].extraMounts must be a list"],
  ["featureGates: { A: [true] }", "featureGates.A must be a string"],
  ["nodes: [{ extraPortMappings: [{ containerPort: 70000 }] }]", "nodes[0].extraPortMappings[0].containerPort: invalid port number: 70000"],
  ["nodes: [{ extraMounts: [{ hostPath: /a }] }]", "nodes[0].extraMounts[0] needs"],
  ["containerdConfigPatches: ['[a']", "containerdConfigPatches[0]: "],
])("refuses %s", (text, problem) => expect(() => convert(text)).toThrow(problem));

it("reads nulls and merge keys as kind does", () =>
  expect(
    convert("featureGates: null\nnetworking: ~\nnodes: [{ labels: }, &a { role: worker }, { <<: *a, extraMounts: null }]"),
  ).toMatchObject({ flags: { nodes: 3 }, refused: [] }));

it("refuses another kind of file", () => expect(() => convertClusterFile("nodes: 2", request)).toThrow("unknown apiVersion"));
