// The plan of a lab: which hosts exist, at which addresses, and which processes run on them with which flags. Pure.
//
// Everything about a lab follows from its LabConfig, so that `up` after a crash starts the same cluster again.

import { type ClockSpeed, formatClockSpeed } from "@lenj/base";
import { keptMemory, type NodeGroup, parseNodeGroup } from "@lenj/node-autoscaler/groups";
import type { MachineLink } from "../remote-hosts/link.js";
import { compacted } from "./compact.js";
import { type GroupNode, kubeletArgsOf, realGroupsOf } from "./group-nodes.js";
import type { PublishedPort } from "./published-port.js";

/** What the user chose, plus what was decided once at the first `up`. Kept in <state>/lab.json. */
export interface LabConfig {
  /** Short and unique on the machine: names cgroups and the socket folder. */
  readonly id: string;
  readonly nodes: number;
  readonly storeReplicas: number;
  /** Ports on 127.0.0.1 through which the machine's own programs reach the lab. */
  readonly ports: {
    readonly apiserver: number;
    readonly grpc: number;
    readonly stores: readonly number[];
    /** For Ingresses and Gateways: HTTP and HTTPS. */
    readonly ingress?: readonly [number, number];
  };
  /** Per node; undefined: no bound but the machine's own. */
  readonly nodeMemoryBytes?: number;
  readonly nodeCPUs?: number;
  /** Of the file system that each kubelet has for its pods. Absent: the machine's. */
  readonly nodeDiskBytes?: number;
  readonly containerRuntime: ContainerRuntime;
  /** How long pods stay bound to a node that is gone, unless they say so themselves; undefined: upstream's five minutes. */
  readonly evictionAfterSeconds?: number;
  /** Services that the machine's own programs reach at a port of 127.0.0.1. */
  readonly published?: readonly PublishedPort[];
  /** False: images are only what was brought. Undefined: what nodes ask for is pulled from its registry. */
  readonly pullThrough?: boolean;
  /** Undefined: one. Several are behind a balancer. */
  readonly apiservers?: number;
  /** Undefined: one. */
  readonly dnsReplicas?: number;
  /** Nodes that only pretend to run pods, beside the others; undefined: none. */
  readonly pretendNodes?: number;
  /** Groups of nodes that grow and shrink with their pods, as `--node-group` has them. */
  readonly nodeGroups?: readonly string[];
  /** The real nodes that these groups have now. */
  readonly groupNodes?: readonly GroupNode[];
  /** Its hosts are containers, which an engine starts and ends (deploy/docker-compose.yml). */
  readonly containers?: true;
  /** The cluster's time of day goes faster than the machine's, or began at another time. */
  readonly clock?: ClockSpeed;
  /** Nodes, pods and Services have IPv6 addresses, too. */
  readonly hasIPv6?: true;
  /** Pods and nodes reach what the machine reaches. */
  readonly hasOutside?: true;
  /** Components share processes. */
  readonly isCompact?: true;
  /** Where other machines find this lab, to join it. */
  readonly joinAddress?: { readonly address: string; readonly port: number };
  /** It is no lab of its own: this machine has one node of another machine's. */
  readonly member?: Member;
}

export interface Member {
  /** Of the node. */
  readonly name: string;
  readonly link: MachineLink;
  /** Where the lab lets other machines in. */
  readonly lab: NonNullable<LabConfig["joinAddress"]>;
}

export type ProcessKind =
  | "store"
  | "apiserver"
  | "balancer"
  | "scheduler"
  | "controller-manager"
  | "dns"
  | "kubelet"
  | "runtime"
  | "proxy"
  | "pretend-nodes"
  | "node-autoscaler";

/** The embedded runtime, or the containerd installed on the machine, one daemon a node. */
export type ContainerRuntime = "embedded" | "containerd";

export interface Host {
  readonly name: string;
  readonly address: string;
  /** A node is a capsule with namespaces of its own; a control-plane host is a network namespace; the rest is on another machine. */
  readonly kind: "control-plane" | "node" | "machine";
  /** It answers at all of these addresses, too. */
  readonly range?: string;
  /** Addresses of the hosts whose place it takes. */
  readonly aliases?: readonly string[];
}

export interface ProcessSpec {
  /** As users name it: "store-1", "node-1/kubelet". */
  readonly name: string;
  readonly kind: ProcessKind;
  readonly host: string;
  readonly args: readonly string[];
  /** Absent: a program of ours, run by node. */
  readonly program?: string;
  /** With the others of its host that do. */
  readonly sharesProcess?: true;
  /** Plain-HTTP health endpoint on the fabric, or inside the node, as host:port. */
  readonly health: string;
}

/** Folders of a lab, absolute. */
export interface LabPaths {
  readonly state: string;
  readonly pki: string;
  readonly logs: string;
  readonly hosts: string;
  readonly kubeconfigs: string;
  /** Short path for unix sockets (their paths are limited to 107 bytes). */
  readonly sockets: string;
}

export interface Topology {
  readonly hosts: readonly Host[];
  readonly processes: readonly ProcessSpec[];
}

export const fabric = {
  address: "10.200.0.1",
  prefixLength: 16,
  bridge: "br0",
  registryPort: 5000,
  ingressAddress: "10.200.0.80",
  /** The ingress proxy gives each Gateway one of these addresses. */
  gatewayRange: "10.200.8.0/22",
  podCIDR: "10.244.0.0/16",
  /** Room for 1,024 nodes; that of a smaller cluster is the first part of it. */
  widePodCIDR: "10.244.0.0/14",
  serviceCIDR: "10.96.0.0/16",
  /** Of Services of type LoadBalancer: every host takes them for neighbours, and the proxies answer. */
  loadBalancerRange: "10.200.64.0/18",
  /** The same of the other family, where a lab has it. */
  prefixIPv6: "fd00:10:200::",
  prefixLengthIPv6: 64,
  podCIDRIPv6: "fd00:10:244::/48",
  serviceCIDRIPv6: "fd00:10:96::/112",
  dnsServiceIP: "10.96.0.10",
  kubernetesServiceIP: "10.96.0.1",
  clusterDomain: "cluster.local",
} as const;

/** Where hosts and nodes find the lab's volumes; on the machine they are in hosts/volumes of the state folder. */
export const volumeFolder = "/run/lenj/volumes";

export const storePorts = { client: 2379, peer: 2380, metrics: 2381 } as const;
export const apiserverPorts = { rest: 6443, grpc: 6444 } as const;

export const storeAddress = (ordinal: number): string => `10.200.0.${10 + ordinal}`;
export const apiserverAddress = (ordinal: number): string => `10.200.0.${20 + ordinal}`;
/** Where the cluster's own processes find an api-server. */
export const clusterAddress = ({ apiservers = 1 }: Pick<LabConfig, "apiservers">): string =>
  apiservers === 1 ? apiserverAddress(1) : balancerAddress;
const balancerAddress = "10.200.0.20";
export const nodeAddress = (ordinal: number): string => `10.200.1.${ordinal}`;
const schedulerAddress = "10.200.0.31";
const controllerManagerAddress = "10.200.0.41";
export const dnsAddress = (ordinal: number): string => `10.200.0.${52 + ordinal}`;
export const dnsHealthPort = 8181;
export const dnsMetricsPort = 9153;
/** Addresses reserved for DNS replicas. A node on another host does not know how many there are. */
const dnsAddressCount = 3;
const pretendAddress = "10.200.0.61";
/** Of the pretend nodes themselves; their pods have addresses of the cluster's range, where nobody answers. */
const pretendRange = "10.200.128.0/18";
const autoscalerAddress = "10.200.0.62";
/** Of pretend nodes that come and go. */
const groupRange = "10.200.192.0/18";

const addressesFrom = (third: number, count: number): string[] =>
  ordinals(count).map((n) => `10.200.${third + ((n + 1) >> 8)}.${(n + 1) & 255}`);
/** The address of each, in the order in which their process gives them out. */
export const pretendNodeAddresses = (count: number): string[] => addressesFrom(128, count);
export const groupNodeAddresses = (count: number): string[] => addressesFrom(192, count);

/** So many nodes there may be in all groups together. */
export const groupNodesMax = ({ nodeGroups = [] }: Pick<LabConfig, "nodeGroups">): number =>
  nodeGroups.reduce((sum, text) => sum + parseNodeGroup(text).max, 0);

/** Every node has 254 addresses for its pods. */
export const podCIDROf = (config: Pick<LabConfig, "nodes" | "pretendNodes" | "nodeGroups" | "member">): string =>
  config.member !== undefined
    ? config.member.link.podCIDR
    : config.nodes + (config.pretendNodes ?? 0) + groupNodesMax(config) > 250
      ? fabric.widePodCIDR
      : fabric.podCIDR;

/** All ranges that pods of the cluster have addresses of, with a comma between them. */
export const podRangesOf = (config: Parameters<typeof podCIDROf>[0] & Pick<LabConfig, "hasIPv6">): string =>
  [podCIDROf(config), ...(config.hasIPv6 === true ? [fabric.podCIDRIPv6] : [])].join();

/** A host's second address: "10.200.1.2" is fd00:10:200::1:2, too. */
export const addressIPv6Of = (address: string): string => `${fabric.prefixIPv6}${address.split(".").slice(2).join(":")}`;

/** The addresses from which the ingress proxy connects to pods. */
export const ingressAddressesOf = ({ hasIPv6 }: Pick<LabConfig, "hasIPv6">): string[] => [
  fabric.ingressAddress,
  ...(hasIPv6 === true ? [addressIPv6Of(fabric.ingressAddress)] : []),
];

export const nodeName = (ordinal: number): string => `node-${ordinal}`;

export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? "" : "s"}`;

/** 1, 2, ... count. */
export const ordinals = (count: number): number[] => Array.from({ length: count }, (_, offset) => offset + 1);

export interface LabNode extends Pick<Host, "name" | "address"> {
  /** Absent: it is one of `--nodes`. */
  readonly group?: NodeGroup;
}

/** All that are capsules of a lab on its own machine. */
export function nodesOf({ nodes, nodeGroups, groupNodes = [] }: Pick<LabConfig, "nodes" | "nodeGroups" | "groupNodes">): LabNode[] {
  return [
    ...ordinals(nodes).map((n) => ({ name: nodeName(n), address: nodeAddress(n) })),
    ...realGroupsOf(nodeGroups).flatMap((group) =>
      groupNodes.filter((node) => node.group === group.name).map((node) => ({ ...node, group })),
    ),
  ];
}

export function planTopology(config: LabConfig, paths: LabPaths): Topology {
  const { apiservers = 1, dnsReplicas = 1, member } = config;
  if (member !== undefined) {
    const node = { name: member.name, address: member.link.address };
    return { hosts: [{ ...node, kind: "node" }], processes: withClock(nodeProcesses(node, config, paths), config) };
  }
  const hosts: Host[] = [
    ...ordinals(config.storeReplicas).map((n) => ({ name: `store-${n}`, address: storeAddress(n), kind: "control-plane" as const })),
    ...ordinals(apiservers).map((n) => ({ name: `apiserver-${n}`, address: apiserverAddress(n), kind: "control-plane" as const })),
    ...(apiservers === 1 ? [] : [{ name: "balancer-1", address: balancerAddress, kind: "control-plane" as const }]),
    { name: "scheduler-1", address: schedulerAddress, kind: "control-plane" },
    { name: "controller-manager-1", address: controllerManagerAddress, kind: "control-plane" },
    ...ordinals(dnsReplicas).map((n) => ({ name: `dns-${n}`, address: dnsAddress(n), kind: "control-plane" as const })),
    ...nodesOf(config).map(({ name, address }) => ({ name, address, kind: "node" as const })),
    ...(config.pretendNodes === undefined
      ? []
      : [{ name: "pretend-nodes", address: pretendAddress, kind: "control-plane" as const, range: pretendRange }]),
    ...(config.nodeGroups === undefined
      ? []
      : [{ name: "node-autoscaler", address: autoscalerAddress, kind: "control-plane" as const, range: groupRange }]),
  ];
  const processes = [
    ...ordinals(config.storeReplicas).map((n) => storeProcess(n, config, paths)),
    ...ordinals(apiservers).map((n) => apiserverProcess(n, config, paths)),
    ...(apiservers === 1 ? [] : [balancerProcess(apiservers, paths)]),
    controllerManagerProcess(config, paths),
    schedulerProcess(paths),
    ...ordinals(dnsReplicas).map((n) => dnsProcess(n, config, paths)),
    ...nodesOf(config).flatMap((node) => nodeProcesses(node, config, paths)),
    ...(config.pretendNodes === undefined ? [] : [pretendProcess(config.pretendNodes, paths)]),
    ...(config.nodeGroups === undefined ? [] : [autoscalerProcess(config.nodeGroups, paths)]),
  ];
  const topology = { hosts, processes: withClock(processes, config) };
  return config.isCompact === true ? compacted(topology) : topology;
}

function withClock(processes: readonly ProcessSpec[], config: Pick<LabConfig, "clock">): ProcessSpec[] {
  const isTimeless = ({ kind, program }: ProcessSpec): boolean => kind === "store" || program !== undefined;
  const clock = config.clock === undefined ? [] : [`--clock-speed=${formatClockSpeed(config.clock)}`];
  return processes.map((spec) => (isTimeless(spec) ? spec : { ...spec, args: [...spec.args, ...clock] }));
}

function storeProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const name = `store-${ordinal}`;
  const address = storeAddress(ordinal);
  const cluster = ordinals(config.storeReplicas).map((n) => `store-${n}=https://${storeAddress(n)}:${storePorts.peer}`);
  const pki = `${paths.pki}/etcd`;
  return {
    name,
    kind: "store",
    host: name,
    health: `${address}:${storePorts.metrics}`,
    args: [
      `--name=${name}`,
      `--data-dir=${paths.hosts}/${name}`,
      `--listen-client-urls=https://${address}:${storePorts.client}`,
      `--advertise-client-urls=https://${address}:${storePorts.client}`,
      `--listen-peer-urls=https://${address}:${storePorts.peer}`,
      `--initial-advertise-peer-urls=https://${address}:${storePorts.peer}`,
      `--initial-cluster=${cluster.join(",")}`,
      `--initial-cluster-token=${config.id}`,
      "--initial-cluster-state=new",
      // An idle lab consists of little but heartbeats; five in an election timeout are as few as a store takes.
      "--heartbeat-interval=200",
      `--listen-metrics-urls=http://${address}:${storePorts.metrics}`,
      `--cert-file=${pki}/${name}.crt`,
      `--key-file=${pki}/${name}.key`,
      `--trusted-ca-file=${pki}/ca.crt`,
      "--client-cert-auth",
      `--peer-cert-file=${pki}/${name}.crt`,
      `--peer-key-file=${pki}/${name}.key`,
      `--peer-trusted-ca-file=${pki}/ca.crt`,
      "--peer-client-cert-auth",
    ],
  };
}

function apiserverProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const address = apiserverAddress(ordinal);
  const servers = ordinals(config.storeReplicas).map((n) => `https://${storeAddress(n)}:${storePorts.client}`);
  return {
    name: `apiserver-${ordinal}`,
    kind: "apiserver",
    host: `apiserver-${ordinal}`,
    health: `${address}:${apiserverPorts.rest}`,
    args: [
      `--bind-address=${address}`,
      `--advertise-address=${address}`,
      `--secure-port=${apiserverPorts.rest}`,
      `--component-health-urls=controller-manager=https://${controllerManagerAddress}:10257/healthz,scheduler=https://${schedulerAddress}:10259/healthz`,
      `--grpc-port=${apiserverPorts.grpc}`,
      `--etcd-servers=${servers.join(",")}`,
      `--etcd-cafile=${paths.pki}/etcd/ca.crt`,
      `--etcd-certfile=${paths.pki}/etcd/apiserver-client.crt`,
      `--etcd-keyfile=${paths.pki}/etcd/apiserver-client.key`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/apiserver.crt`,
      `--tls-private-key-file=${paths.pki}/apiserver.key`,
      `--kubelet-certificate-authority=${paths.pki}/ca.crt`,
      `--kubelet-client-certificate=${paths.pki}/apiserver-kubelet-client.crt`,
      `--kubelet-client-key=${paths.pki}/apiserver-kubelet-client.key`,
      // By these, extension servers believe what the api-server says of their clients.
      `--requestheader-client-ca-file=${paths.pki}/front-proxy-ca.crt`,
      "--requestheader-allowed-names=front-proxy-client",
      "--requestheader-username-headers=X-Remote-User",
      "--requestheader-group-headers=X-Remote-Group",
      "--requestheader-extra-headers-prefix=X-Remote-Extra-",
      `--proxy-client-cert-file=${paths.pki}/front-proxy-client.crt`,
      `--proxy-client-key-file=${paths.pki}/front-proxy-client.key`,
      // The lab's hosts have no names outside the cluster.
      "--kubelet-preferred-address-types=InternalIP",
      `--service-account-issuer=https://kubernetes.default.svc.${fabric.clusterDomain}`,
      `--service-account-key-file=${paths.pki}/sa.pub`,
      `--service-account-signing-key-file=${paths.pki}/sa.key`,
      `--service-cluster-ip-range=${[fabric.serviceCIDR, ...(config.hasIPv6 === true ? [fabric.serviceCIDRIPv6] : [])].join()}`,
      // Long enough for the balancer to see that it is not ready any more.
      ...((config.apiservers ?? 1) === 1 ? [] : ["--shutdown-delay-duration=1500ms"]),
      "--authorization-mode=Node,RBAC",
      "--enable-admission-plugins=NodeRestriction",
      "--enable-bootstrap-token-auth",
      ...(config.evictionAfterSeconds === undefined
        ? []
        : ["not-ready", "unreachable"].map((taint) => `--default-${taint}-toleration-seconds=${config.evictionAfterSeconds}`)),
    ],
  };
}

function balancerProcess(apiservers: number, paths: LabPaths): ProcessSpec {
  return {
    name: "balancer-1",
    kind: "balancer",
    host: "balancer-1",
    health: "",
    args: [
      `--listen-address=${balancerAddress}`,
      `--ports=${apiserverPorts.rest},${apiserverPorts.grpc}`,
      `--servers=${ordinals(apiservers).map(apiserverAddress).join(",")}`,
      `--ca-file=${paths.pki}/ca.crt`,
    ],
  };
}

function controllerManagerProcess(config: LabConfig, paths: LabPaths): ProcessSpec {
  return {
    name: "controller-manager-1",
    kind: "controller-manager",
    host: "controller-manager-1",
    health: `${controllerManagerAddress}:10257`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/controller-manager`,
      "--use-service-account-credentials=true",
      `--bind-address=${controllerManagerAddress}`,
      "--secure-port=10257",
      "--leader-elect=true",
      `--root-ca-file=${paths.pki}/ca.crt`,
      `--cluster-signing-cert-file=${paths.pki}/ca.crt`,
      `--cluster-signing-key-file=${paths.pki}/ca.key`,
      `--service-account-private-key-file=${paths.pki}/sa.key`,
      "--allocate-node-cidrs=true",
      `--cluster-cidr=${podRangesOf(config)}`,
      `--load-balancer-range=${fabric.loadBalancerRange}`,
      // Nodes of a lab share the machine's file system: a pod finds its data on whichever it runs.
      `--volume-folder=${volumeFolder}`,
      // A lab is for watching failures: noticed in seconds, where upstream's 50 s suit a data centre.
      "--node-monitor-period=1s",
      "--node-monitor-grace-period=16s",
    ],
  };
}

function schedulerProcess(paths: LabPaths): ProcessSpec {
  return {
    name: "scheduler-1",
    kind: "scheduler",
    host: "scheduler-1",
    health: `${schedulerAddress}:10259`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/scheduler`,
      `--bind-address=${schedulerAddress}`,
      "--secure-port=10259",
      "--leader-elect=true",
    ],
  };
}

/** The name servers that the machine asks, for a lab with a way out. */
export const resolvConfOf = ({ state }: Pick<LabPaths, "state">): string => `${state}/resolv.conf`;

function dnsProcess(ordinal: number, config: LabConfig, paths: LabPaths): ProcessSpec {
  const [name, address] = [`dns-${ordinal}`, dnsAddress(ordinal)];
  return {
    name,
    kind: "dns",
    host: name,
    health: `${address}:${dnsHealthPort}`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/dns`,
      `--listen-address=${address}:53`,
      `--cluster-domain=${fabric.clusterDomain}`,
      `--healthz-bind-address=${address}:${dnsHealthPort}`,
      `--metrics-bind-address=${address}:${dnsMetricsPort}`,
      ...(config.hasOutside === true ? [`--forward=${resolvConfOf(paths)}`] : []),
    ],
  };
}

function pretendProcess(count: number, paths: LabPaths): ProcessSpec {
  return {
    name: "pretend-nodes",
    kind: "pretend-nodes",
    host: "pretend-nodes",
    health: `${pretendAddress}:10248`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/pretend-nodes`,
      `--nodes=${count}`,
      `--node-address-range=${pretendRange}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/pretend-nodes.crt`,
      `--tls-private-key-file=${paths.pki}/pretend-nodes.key`,
      `--healthz-bind-address=${pretendAddress}`,
    ],
  };
}

function autoscalerProcess(groups: readonly string[], paths: LabPaths): ProcessSpec {
  return {
    name: "node-autoscaler",
    kind: "node-autoscaler",
    host: "node-autoscaler",
    health: `${autoscalerAddress}:10248`,
    args: [
      `--kubeconfig=${paths.kubeconfigs}/node-autoscaler`,
      `--node-groups=${groups.join(" ")}`,
      ...(realGroupsOf(groups).length === 0 ? [] : [`--supervisor-socket=${paths.sockets}/control.sock`]),
      `--node-address-range=${groupRange}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/node-autoscaler.crt`,
      `--tls-private-key-file=${paths.pki}/node-autoscaler.key`,
      `--healthz-bind-address=${autoscalerAddress}`,
    ],
  };
}

/** Where the embedded runtime of a node listens; inside the node's own /run. */
export const runtimeSocket = "unix:///run/lenj/runtime.sock";

/** How long pods of a node may take to end when it is shut down, and how much of it is for critical ones. */
export const shutdownSeconds = { total: 30, critical: 10 } as const;

export const containerdSocket = "unix:///run/containerd/containerd.sock";

function nodeProcesses({ name, address, group }: LabNode, config: LabConfig, paths: LabPaths): ProcessSpec[] {
  const folder = `${paths.hosts}/${name}`;
  const embedded: ProcessSpec = {
    name: `${name}/runtime`,
    kind: "runtime",
    host: name,
    health: "127.0.0.1:10351",
    args: [
      `--listen=${runtimeSocket}`,
      `--root=${folder}/runtime`,
      "--state=/run/lenj/runtime",
      `--registry-mirror=http://${fabric.address}:${fabric.registryPort}`,
      "--registry-mirror-auth",
      `--shared-image-root=${paths.hosts}/images`,
      `--cni-conf-dir=${paths.state}/cni`,
      "--health-port=10351",
    ],
  };
  const kubelet: ProcessSpec = {
    name: `${name}/kubelet`,
    kind: "kubelet",
    host: name,
    health: "127.0.0.1:10248",
    args: [
      `--kubeconfig=${paths.kubeconfigs}/${name}`,
      `--hostname-override=${name}`,
      `--node-ip=${[address, ...(config.hasIPv6 === true ? [addressIPv6Of(address)] : [])].join()}`,
      "--root-dir=/var/lib/kubelet",
      `--container-runtime-endpoint=${config.containerRuntime === "embedded" ? runtimeSocket : containerdSocket}`,
      `--client-ca-file=${paths.pki}/ca.crt`,
      `--tls-cert-file=${paths.pki}/${name}.crt`,
      `--tls-private-key-file=${paths.pki}/${name}.key`,
      `--cluster-dns=${fabric.dnsServiceIP}`,
      `--cluster-domain=${fabric.clusterDomain}`,
      `--pod-manifest-path=${folder}/manifests`,
      "--node-status-update-frequency=5s",
      `--shutdown-grace-period=${shutdownSeconds.total}s`,
      `--shutdown-grace-period-critical-pods=${shutdownSeconds.critical}s`,
      // How full the machine's own disk is, is no reason to end the lab's pods.
      `--eviction-hard=memory.available<${keptMemory}${config.nodeDiskBytes === undefined ? "" : ",nodefs.available<10%,nodefs.inodesFree<5%"}`,
      "--image-gc-high-threshold=100",
      `--preloaded-images-url=http://${fabric.address}:${fabric.registryPort}/preloaded`,
      ...(group === undefined ? [] : kubeletArgsOf(group)),
      // Where there is no authority that a start could renew certificates with.
      ...(config.member === undefined ? [] : ["--rotate-certificates"]),
    ],
  };
  const proxy: ProcessSpec = {
    name: `${name}/proxy`,
    kind: "proxy",
    host: name,
    health: "127.0.0.1:10256",
    args: [
      `--kubeconfig=${paths.kubeconfigs}/${name}-proxy`,
      `--hostname-override=${name}`,
      `--cluster-cidr=${podRangesOf(config)}`,
      `--dns-addresses=${ordinals(dnsAddressCount).map(dnsAddress).join()}`,
      `--ingress-addresses=${[...ingressAddressesOf(config), fabric.gatewayRange].join()}`,
      "--healthz-bind-address=127.0.0.1:10256",
    ],
  };
  const containerd: ProcessSpec = {
    name: `${name}/runtime`,
    kind: "runtime",
    host: name,
    health: "",
    program: "containerd",
    args: [`--config=${folder}/containerd.toml`],
  };
  return [config.containerRuntime === "embedded" ? embedded : containerd, kubelet, proxy];
}
