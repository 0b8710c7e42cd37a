import { convertForeignFile } from "./foreign-file.js";

const host = { isRoot: false, hasFlag: (_: string, flag: string) => flag !== "feature-gates" };
const convert = (text: string) => convertForeignFile("cluster.yaml", text, host, { DATA: "/srv/data" });

it("converts a kind configuration, and names the rest", () => {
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
          extraArgs: { audit-policy-file: /in-pod/a.yaml, audit-log-path: /var/log/a.log, feature-gates: A=true }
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
    "ingress-port": 8080,
    publish: ["3000:30080"],
    mount: ["./rules:/on-node/:ro"],
    components: {
      kubelet: { args: { "max-pods": ["9"], "eviction-hard": ["memory.available<1Gi"] } },
      apiserver: { args: { "audit-policy-file": ["./rules/a.yaml"], "audit-log-path": ["-"] } },
      scheduler: { args: { v: ["4"] } },
      "node-1/kubelet": { args: { "node-labels": ["a=b"] } },
      "node-2/kubelet": { args: { "node-labels": ["a=b"] } },
    },
  });
  expect(converted?.ignored).toEqual([
    "networking.disableDefaultCNI",
    "kubeadmConfigPatches[0].hairpinMode",
    "nodes[0].extraPortMappings[1].containerPort",
    "nodes[0].extraPortMappings[1].hostPort",
    "nodes[0].kubeadmConfigPatches[0].apiServer.extraArgs.audit-log-path",
    "nodes[0].kubeadmConfigPatches[0].apiServer.extraArgs.feature-gates",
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
    mount: ["/srv/data:/data"],
    components: {
      "node-1/kubelet": { args: { "node-labels": ["a=b"] } },
      "node-5/kubelet": { args: { "node-labels": ["a=b"] } },
      scheduler: { args: { config: ["/srv/data/s.yaml"] } },
    },
  });
  expect(converted?.ignored).toEqual(["volumes[1].volume", "ports[1].port", "options.k3s.extraArgs[1].arg"]);
});

it("leaves Lenj's own file alone, and names the file in errors", () => {
  expect(convert("nodes: 2")).toBeUndefined();
  expect(() => convert("apiVersion: k3d.io/v1alpha5\nagents: many")).toThrow("cluster.yaml: agents must be a whole number");
});

const kind = (text: string) => convert(`apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster\n${text}`);
const k3d = (text: string) => convert(`apiVersion: k3d.io/v1alpha5\nkind: Simple\n${text}`);

describe("mount options", () => {
  it.each([
    ["ro,z", "/a:/b:ro", ["volumes[0].volume: option z (Lenj does not change SELinux labels)"]],
    ["rslave,readonly", "/a:/b:ro", [expect.stringContaining("option rslave")]],
    ["rw,cached,rprivate", "/a:/b", []],
  ])("of k3d are a list: %s", (options, mount, ignored) =>
    expect(k3d(`volumes: [{ volume: "/a:/b:${options}" }]`)).toMatchObject({ options: { mount: [mount] }, ignored }),
  );

  it.each(["RO", "ro,rw", "z:ro"])("of k3d are refused: %s", (options) =>
    expect(() => k3d(`volumes: [{ volume: "/a:/b:${options}" }]`)).toThrow("cluster.yaml: volumes[0].volume: "),
  );

  const mount = (fields: string): string => `{ extraMounts: [{ hostPath: /a, containerPath: /b, ${fields} }] }`;

  it.each([
    [mount("readOnly: yes, selinuxRelabel: off, propagation: None"), []],
    [mount("readOnly: True, propagation: Bidirectional"), ["nodes[0].extraMounts[0].propagation"]],
    [`${mount("")}, ${mount("readOnly: true")}, {}`, [expect.stringContaining("write access to /b")]],
  ])("of kind make it read-only: %s", (nodes, ignored) =>
    expect(kind(`nodes: [${nodes}]`)).toMatchObject({ options: { mount: ["/a:/b:ro"] }, ignored }),
  );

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
    ).toMatchObject({ options: { nodes: 2, apiservers: 1 }, ignored: ["the document at line 9"] }));

  it("include several patches in one text, of which the later wins", () => {
    const patch = (args: string): string => `  kind: ClusterConfiguration\n  scheduler: { extraArgs: { ${args} } }\n`;
    const converted = kind(`kubeadmConfigPatches:\n- |\n${patch("a: 1, b: 2")}  ---\n${patch("a: 1.10, b: null")}`);
    expect([converted?.options["components"], converted?.ignored]).toEqual([{ scheduler: { args: { a: ["1.10"] } } }, []]);
  });

  it("include patches that have no effect on a worker", () =>
    expect(kind('nodes: [{}, { role: worker, kubeadmConfigPatches: ["{ kind: KubeletConfiguration, maxPods: 9 }"] }]')?.ignored).toEqual([
      "nodes[1].kubeadmConfigPatches[0].maxPods",
    ]));

  it.each([
    ["nodes: [{ role: Worker }]", "nodes[0].role must be control-plane or worker"],
    ["nodes: []\nnodes: []", 'line 4: key "nodes" already set'],
  ])("do not include %j", (text, problem) => expect(() => kind(text)).toThrow(problem));
});

it("names what it changes of a k3d configuration", () =>
  expect(
    k3d("servers: 2\nports: [{ port: 0.0.0.0:8080:80 }]\nvolumes: [{ volume: $DATA:/b, nodeFilters: [loadbalancer] }]")?.ignored,
  ).toEqual([
    "volumes[0].volume",
    "volumes[0].nodeFilters[0]",
    "1 of 2 store members (a lab has 1, 3 or 5)",
    "ports[0].port: address 0.0.0.0 (a lab listens on 127.0.0.1)",
  ]));
