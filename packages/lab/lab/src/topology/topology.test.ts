import { clusterAddress, fakeNodeAddresses } from "./addresses.js";
import { groupByProcess } from "./compact.js";
import type { LabConfig, LabPaths } from "./config.js";
import type { ProcessSpec } from "./spec.js";
import { planTopology } from "./topology.js";

const paths: LabPaths = Object.fromEntries(
  ["state", "pki", "logs", "hosts", "kubeconfigs", "sockets"].map((name) => [name, `/lab/${name}`]),
) as unknown as LabPaths;
const config: LabConfig = {
  id: "x",
  nodes: 2,
  storeReplicas: 3,
  containerRuntime: "embedded",
  ports: { apiserver: 6443, grpc: 6444, stores: [1, 2, 3] },
};
const find = (name: string, changed: Partial<LabConfig> = {}): ProcessSpec =>
  planTopology({ ...config, ...changed }, paths).processes.find((process) => process.name === name) as ProcessSpec;

it.each<[Partial<LabConfig>, string[]]>([
  [{ lacksPodNetwork: true }, ["node-1/proxy --pod-network=false"]],
  [{ lacksServiceProxy: true }, ["node-1/routes --proxy-mode=routes"]],
  [{ lacksPodNetwork: true, lacksServiceProxy: true }, []],
  [{ lacksPodNetwork: true, components: { proxy: { binary: "/kube-proxy" } } }, ["node-1/proxy --proxy-mode=nftables"]],
  [{ lacksServiceProxy: true, components: { proxy: { binary: "/kube-proxy" } } }, ["node-1/routes --proxy-mode=routes"]],
])("runs only what the user does not bring: %j", (changed, expected) => {
  const proxies = planTopology({ ...config, nodes: 1, ...changed }, paths).processes.filter(({ kind }) => kind === "proxy");
  expect(proxies.map(({ name, args }) => `${name} ${args.filter((arg) => /^--(pod-network|proxy-mode)=/.test(arg))}`)).toEqual(expected);
});

describe("the plan of a lab", () => {
  // Logs of pods go to /var/log, which each node has for itself, as it has /var/lib/kubelet (capsule-init.sh).
  it("keeps everything that a node writes in the lab's folder, or in a /run of the node's own", () => {
    const folders = ["runtime", "kubelet"]
      .flatMap((kind) => find(`node-1/${kind}`).args)
      .filter((arg) => /^--(root|state|[a-z-]*dir|[a-z-]*root)=/.test(arg))
      .map((arg) => arg.split("=")[1]);
    expect(folders.length).toBeGreaterThanOrEqual(4);
    expect(folders.filter((folder) => !/^\/(lab|run)\/|^\/(var\/lib\/kubelet|etc\/cni\/net\.d)$/.test(folder ?? ""))).toEqual([]);
  });

  it("has pods leave a dead node after the time that was asked for, and else says nothing of it", () => {
    const of = (changed: Partial<LabConfig>): string[] => find("apiserver-1", changed).args.filter((arg) => arg.includes("toleration"));
    expect(of({})).toEqual([]);
    expect(of({ evictionAfterSeconds: 10 })).toEqual([
      "--default-not-ready-toleration-seconds=10",
      "--default-unreachable-toleration-seconds=10",
    ]);
  });

  it("gives a node time for a heartbeat after the longest outage of the API that a leader survives", () => {
    const secondsOf = (name: string, flag: string): number =>
      Number.parseInt(
        find(name)
          .args.find((arg) => arg.startsWith(`--${flag}=`))
          ?.split("=")[1] ?? "",
        10,
      );
    const [heartbeat, renewDeadline] = [secondsOf("node-1/kubelet", "node-lease-duration-seconds") / 4, 10];
    expect(secondsOf("controller-manager-1", "node-monitor-grace-period")).toBeGreaterThan(heartbeat + renewDeadline);
  });

  it("lets kubelets wait for the attachment of a volume only if the controller manager is Lenj's", () => {
    const components = { "controller-manager": { binary: "/bin/kube-controller-manager" } };
    expect(find("node-1/kubelet").args).not.toContain("--skip-folder-attach");
    expect(find("node-1/kubelet", { components }).args).toContain("--skip-folder-attach");
    const both = { ...components, kubelet: { binary: "/bin/kubelet" } };
    expect(find("node-1/kubelet", { components: both }).args).not.toContain("--skip-folder-attach");
  });

  describe("of upstream's components", () => {
    const kinds = ["store", "apiserver", "scheduler", "controller-manager", "kubelet", "proxy"];
    const binaries = Object.fromEntries(kinds.map((kind) => [kind, `/bin/${kind}`]));
    const upstream = { directory: "/bin", version: "1.34.3", etcdVersion: "3.4.16", binaries };

    it("gives each process a host and a process of its own, also in a compact lab", () => {
      const { hosts, processes } = planTopology({ ...config, upstream, isCompact: true }, paths);
      expect(processes.filter(({ host }) => !hosts.some(({ name }) => name === host))).toEqual([]);
      expect(groupByProcess(processes).filter((group) => group.length > 1 && group.some(({ program }) => program))).toEqual([]);
    });

    it("runs only the controllers that upstream lacks beside its controller manager", () => {
      expect(find("provisioner")).toBeUndefined();
      expect(find("provisioner", { upstream }).args.join(" ")).toMatch(/--controllers=[^* ]+service-lb-controller .*--volume-folder=/);
    });

    it("lets the user's binary and flags take precedence, and keeps the gate that a node needs", () => {
      const components = { kubelet: { binary: "/mine", args: ["--feature-gates=A=true"] } };
      const { program, args } = find("node-1/kubelet", { upstream, components });
      expect([program, ...args.filter((arg) => arg.includes("gates"))]).toEqual([
        "/mine",
        "--feature-gates=KubeletInUserNamespace=true",
        "--feature-gates=A=true",
      ]);
    });
  });

  it("tells the controller manager of a kind cluster where each node has its volumes", () => {
    const mounts = [{ hostPath: "/kept", nodePath: "/var/local-path-provisioner/", readOnly: false, node: "a-worker" }];
    const { args } = find("controller-manager-1", { kind: { name: "a", controlPlanes: 1 }, isolateNodes: true, mounts });
    expect(args.filter((arg) => arg.startsWith("--local-path"))).toEqual([
      "--local-path-node-root=/lab/hosts/{node}/system/root",
      "--local-path-mount=a-worker=/kept",
    ]);
  });

  it("gives all but the stores the cluster's time of day", () => {
    const { processes } = planTopology({ ...config, clock: { rate: 60, sinceMs: 5 } }, paths);
    const others = processes.filter(({ args }) => !args.includes("--clock-speed=x60@5"));
    expect(new Set(others.map(({ kind }) => kind))).toEqual(new Set(["store"]));
    expect(find("apiserver-1").args.join()).not.toContain("clock-speed");
  });

  it("puts several api-servers behind one address, at which all processes of the cluster look for them", () => {
    const hosts = (apiservers?: number): string[] =>
      planTopology({ ...config, ...(apiservers !== undefined && { apiservers }) }, paths)
        .hosts.filter(({ name }) => /apiserver|balancer/.test(name))
        .map(({ name, address }) => `${name} ${address}`);
    expect(hosts()).toEqual(["apiserver-1 10.200.0.21"]);
    expect(hosts(2)).toEqual(["apiserver-1 10.200.0.21", "apiserver-2 10.200.0.22", "balancer-1 10.200.0.20"]);
    expect(find("apiserver-2", { apiservers: 2 }).args).toContain("--advertise-address=10.200.0.22");
    expect(find("balancer-1", { apiservers: 2 }).args).toContain("--servers=10.200.0.21,10.200.0.22");
    expect([clusterAddress(config), clusterAddress({ apiservers: 2 })]).toEqual(["10.200.0.21", "10.200.0.20"]);
  });

  it("has fake nodes only where they were asked for, and then room for their pods", () => {
    const rangeOf = (name: string, changed: Partial<LabConfig>): string | undefined =>
      find(name, changed).args.find((arg) => arg.startsWith("--cluster-cidr="));
    expect(find("fake-nodes")).toBeUndefined();
    expect(rangeOf("controller-manager-1", { fakeNodes: 10 })).toBe("--cluster-cidr=10.244.0.0/16");
    for (const name of ["controller-manager-1", "node-1/proxy"])
      expect(rangeOf(name, { fakeNodes: 1_000 })).toBe("--cluster-cidr=10.244.0.0/14");
    expect(find("fake-nodes", { fakeNodes: 1_000 }).args).toContain("--nodes=1000");
    // As their process gives them out: its certificate is good for these.
    const addresses = fakeNodeAddresses(1_000);
    expect([addresses[0], addresses[253], addresses[254]]).toEqual(["10.200.128.2", "10.200.128.255", "10.200.129.0"]);
  });
});

describe("the plan of a kind cluster", () => {
  const kind = { name: "a", controlPlanes: 1 };

  it("gives no serving certificate to a kubelet that is to request one", () => {
    const components = { "a-worker/kubelet": { args: ["--rotate-server-certificates=true"] } };
    const hasCertificate = (name: string) => find(name, { kind, components }).args.some((arg) => arg.startsWith("--tls-cert-file"));
    expect(["a-control-plane/kubelet", "a-worker/kubelet"].map(hasCertificate)).toEqual([true, false]);
  });
});
