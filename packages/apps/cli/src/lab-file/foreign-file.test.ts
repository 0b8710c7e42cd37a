import { convertForeignFile } from "./foreign-file.js";

const host = { portMin: 1_024, defaultVersion: "1.36", honoursFlag: (_: string, flag: string) => flag !== "unknown" };
const convert = (text: string) => convertForeignFile("cluster.yaml", text, host, { DATA: "/srv/data" });

it("converts a kind configuration, and refuses the rest", () => {
  const converted = convert(`
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
networking: { apiServerPort: 7443, ipFamily: dual, disableDefaultCNI: true }
kubeadmConfigPatches:
  - "{ kind: KubeletConfiguration, maxPods: 9, evictionHard: { memory.available: 1Gi }, hairpinMode: none }"
nodes:
  - role: control-plane
    extraMounts: [{ hostPath: rules, containerPath: /on-node/, readOnly: true }]
    extraPortMappings:
      - { containerPort: 80, hostPort: 8080 }
      - { containerPort: 443, hostPort: 443 }
      - { containerPort: 30080, hostPort: 3000, protocol: TCP }
    kubeadmConfigPatches:
      - |
        kind: ClusterConfiguration
        apiServer:
          extraArgs: { audit-policy-file: /in-pod/a.yaml, audit-log-path: /var/log/a.log, unknown: a }
          extraVolumes: [{ name: a, hostPath: /on-node, mountPath: /in-pod }]
        scheduler:
          extraArgs: [{ name: v, value: "4" }]
  - &worker { role: worker, labels: { a: b } }
  - *worker
`);
  expect(converted?.options).toEqual({
    nodes: 2,
    apiservers: 1,
    "store-replicas": 1,
    port: 7443,
    "ip-families": "ipv4,ipv6",
    "pod-network": false,
    "ingress-port": 8080,
    publish: ["3000:30080"],
    components: {
      kubelet: { args: { "max-pods": ["9"], "eviction-hard": ["memory.available<1Gi"] } },
      apiserver: { args: { "audit-policy-file": ["./rules/a.yaml"], "audit-log-path": ["-"] } },
      scheduler: { args: { v: ["4"] } },
      "node-1/kubelet": { args: { "node-labels": ["a=b"] } },
      "node-2/kubelet": { args: { "node-labels": ["a=b"] } },
    },
  });
  expect(converted?.refused).toEqual([
    "kubeadmConfigPatches[0].hairpinMode",
    "nodes[0].kubeadmConfigPatches[0].apiServer.extraArgs.unknown",
    expect.stringMatching(/^nodes.0..extraPortMappings.1.: .*ip_unprivileged_port_start=443/),
  ]);
});

it("converts a k3d configuration, with variables and node filters", () => {
  const converted = convert(`
apiVersion: k3d.io/v1alpha5
kind: Simple
servers: 3
agents: 2
volumes: [{ volume: "$DATA:/data" }, { volume: "named:/other" }]
ports: [{ port: "8443:443", nodeFilters: [loadbalancer] }, { port: 5353:30053/udp }]
options:
  k3s:
    nodeLabels: [{ label: a=b, nodeFilters: ["agent:1-", "servers:0"] }]
    extraArgs: [{ arg: --kube-scheduler-arg=config=/data/s.yaml }, { arg: --disable=traefik }]
`);
  expect(converted?.options).toEqual({
    nodes: 5,
    apiservers: 3,
    "store-replicas": 3,
    "ingress-tls-port": 8443,
    publish: [],
    components: {
      "node-1/kubelet": { args: { "node-labels": ["a=b"] } },
      "node-5/kubelet": { args: { "node-labels": ["a=b"] } },
      scheduler: { args: { config: ["/srv/data/s.yaml"] } },
    },
  });
  expect(converted?.refused).toEqual([
    "options.k3s.extraArgs[1] (--disable)",
    expect.stringContaining("volumes[1].volume: "),
    expect.stringContaining("ports[1].port: "),
  ]);
});

it("leaves Lenj's own file alone, and names the file in errors", () => {
  expect(convert("nodes: 2")).toBeUndefined();
  expect(() => convert("apiVersion: k3d.io/v1alpha5\nagents: many")).toThrow("cluster.yaml: agents must be a whole number");
});

const kind = (text: string) => convert(`apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster\n${text}`);
const k3d = (text: string) => convert(`apiVersion: k3d.io/v1alpha5\nkind: Simple\n${text}`);

describe("mount options", () => {
  it.each([
    ["ro,z", true, []],
    ["rslave,readonly", true, [expect.stringContaining("option rslave")]],
    ["rw,cached,rprivate", false, []],
  ])("of k3d are a list: %s", (options, readOnly, refused) =>
    expect(k3d(`volumes: [{ volume: "/a:/b:${options}" }]`)).toMatchObject({
      mounts: [{ hostPath: "/a", nodePath: "/b", readOnly }],
      refused,
    }),
  );

  it.each(["RO", "ro,rw", "z:ro"])("of k3d are refused: %s", (options) =>
    expect(() => k3d(`volumes: [{ volume: "/a:/b:${options}" }]`)).toThrow("cluster.yaml: volumes[0].volume: "),
  );

  const mount = (fields: string): string => `{ extraMounts: [{ hostPath: /a, containerPath: /b, ${fields} }] }`;

  it.each([
    [mount("readOnly: yes, selinuxRelabel: off, propagation: None"), []],
    [mount("readOnly: True, propagation: Bidirectional"), ["nodes[0].extraMounts[0].propagation"]],
  ])("of kind make it read-only: %s", (nodes, refused) =>
    expect(kind(`nodes: [${nodes}]`)).toMatchObject({ mounts: [{ readOnly: true }], refused }),
  );

  it("stay with their nodes", () =>
    expect(kind(`nodes: [${mount("")}, ${mount("readOnly: true")}, {}]`)?.mounts).toEqual([
      { hostPath: "/a", nodePath: "/b", readOnly: false, node: "node-1" },
      { hostPath: "/a", nodePath: "/b", readOnly: true, node: "node-2" },
    ]));

  it.each(["readonly: true", "readOnly: 1"])("of kind are refused: %s", (field) =>
    expect(() => kind(`nodes: [${mount(field)}]`)).toThrow("nodes[0].extraMounts[0].read"),
  );
});

describe("the forms that kind accepts", () => {
  it("keep the text of labels", () =>
    expect(kind("nodes: [{ labels: { a: 1.10, b: 010, on: yes, d: ~ } }]")?.options["components"]).toEqual({
      "node-1/kubelet": { args: { "node-labels": ["a=1.10", "b=010", "on=yes", "d="] } },
    }));

  it("include merges that a node overrides, empty values and further documents", () =>
    expect(
      kind(
        "networking: { apiServerPort: -1, ipFamily: '' }\nnodes:\n- &a { role: control-plane, image: }\n- { role: worker, <<: *a }\n- { <<: *a, role: worker }\n---\na: b",
      ),
    ).toMatchObject({ options: { nodes: 2, apiservers: 1 }, refused: [] }));

  it("include several patches in one text, of which the later wins", () => {
    const patch = (args: string): string => `  kind: ClusterConfiguration\n  scheduler: { extraArgs: { ${args} } }\n`;
    const converted = kind(`kubeadmConfigPatches:\n- |\n${patch("a: 1, b: 2")}  ---\n${patch("a: 1.10, b: null")}`);
    expect([converted?.options["components"], converted?.refused]).toEqual([{ scheduler: { args: { a: ["1.10"] } } }, []]);
  });

  it("include patches that have no effect on a worker", () =>
    expect(kind('nodes: [{}, { role: worker, kubeadmConfigPatches: ["{ kind: KubeletConfiguration, maxPods: 9 }"] }]')).toMatchObject({
      options: { components: {} },
      refused: [],
    }));

  it.each([
    ["nodes: [{ role: Worker }]", "nodes[0].role must be control-plane or worker"],
    ["nodes: []\nnodes: []", 'line 4: key "nodes" already set'],
  ])("do not include %j", (text, problem) => expect(() => kind(text)).toThrow(problem));
});

it("accepts kind's ingress recipe, and takes the version and gates", () => {
  const patch = "{ kind: InitConfiguration, nodeRegistration: { kubeletExtraArgs: { node-labels: ingress-ready=true } } }";
  const first = `{ image: n:v1.34.0, kubeadmConfigPatches: ["${patch}"], extraPortMappings: [{ containerPort: 80, hostPort: 8080 }] }`;
  expect(kind(`name: a\nfeatureGates: { A: true }\nnodes: [${first}, { role: worker, image: n:v1.34.0 }]`)).toMatchObject({
    options: { "kubernetes-version": "1.34", "ingress-port": 8080, components: { apiserver: { args: { "feature-gates": ["A=true"] } } } },
    refused: [],
  });
});

it.each([
  ["nodes: [{ labels: { a: b } }, { role: worker }]", "nodes[0].labels.a"],
  ['nodes: [{ kubeadmConfigPatches: ["{ kind: InitConfiguration, nodeRegistration: { taints: [] } }"] }, { role: worker }]', "taints"],
  ["nodes: [{ extraMounts: [{ hostPath: /a, containerPath: /var/local-path-provisioner }] }]", "nodes[0].extraMounts"],
  ["nodes: [{ extraPortMappings: [{ containerPort: 5432, hostPort: 5432 }] }]", "extraPortMappings[0]"],
  ["nodes: [{ extraPortMappings: [{ containerPort: 30053, hostPort: 5353, protocol: UDP }] }]", "extraPortMappings[0]"],
  ["networking: { apiServerAddress: 0.0.0.0 }", "networking.apiServerAddress"],
  ['kubeadmConfigPatches: ["{ kind: ClusterConfiguration, apiServer: { certSANs: [localhost, a.test] } }"]', "certSANs[1]"],
])("refuses %s, which an ordinary lab cannot have", (text, name) => expect(kind(text)?.refused).toEqual([expect.stringContaining(name)]));

it("accepts what concerns only k3d's own run", () =>
  expect(
    k3d(
      "metadata: { name: a }\nimage: rancher/k3s:v1.33.4-k3s1\nkubeAPI: { hostIP: 127.0.0.1 }\noptions: { k3d: { wait: true, timeout: 60s } }",
    ),
  ).toMatchObject({ options: { "kubernetes-version": "1.33" }, refused: [] }));

it.each([
  ["servers: 2", "servers: "],
  ["image: rancher/k3s:v1.20.4-k3s1", "image: "],
  ["subnet: 172.28.0.0/16", "subnet"],
  ["env: [{ envVar: A=secret }]", "env[0].envVar"],
  ["ports: [{ port: 0.0.0.0:8080:80 }]", "ports[0].port: "],
  ["volumes: [{ volume: $DATA:/b, nodeFilters: [loadbalancer] }]", "volumes[0].volume: "],
  ["volumes: [{ volume: $DATA:/var/lib/rancher/k3s/storage }]", "volumes[0].volume: "],
  ["options: { k3s: { extraArgs: [{ arg: --flannel-backend=none }] } }", "(--flannel-backend)"],
])("refuses %s of k3d by name", (text, name) => expect(k3d(text)?.refused).toEqual([expect.stringContaining(name)]));

it("drops no setting of a control plane node that the lab does not have", () => {
  const converted = convert(`
apiVersion: kind.x-k8s.io/v1alpha4
kind: Cluster
nodes:
  - labels: { ingress-ready: "true", other: a }
    extraMounts: [{ hostPath: own, containerPath: /own }, { hostPath: all, containerPath: /all }]
  - { role: worker, extraMounts: [{ hostPath: all, containerPath: /all }] }
`);
  expect(converted?.refused).toEqual(["nodes[0].labels.other", expect.stringContaining("nodes[0].extraMounts[0]: ")]);
  expect(converted?.options["components"]).toEqual({ "node-1/kubelet": { args: { "node-labels": ["ingress-ready=true"] } } });
});

it.each([true, false])("refuses an audit log in a volume only if that is read-only: %s", (readOnly) => {
  const volumes = `extraVolumes: [{ name: a, hostPath: /a, mountPath: /a, readOnly: ${readOnly} }]`;
  const patch = `{ kind: ClusterConfiguration, apiServer: { extraArgs: { audit-log-path: /a/log }, ${volumes} } }`;
  expect(kind(`nodes: [{ kubeadmConfigPatches: ["${patch}"] }]`)?.refused).toEqual(
    readOnly ? [expect.stringContaining("audit-log-path")] : [],
  );
});
