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
