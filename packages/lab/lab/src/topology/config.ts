// The configuration of a lab. Everything else about the lab follows from it, so `up` after a crash starts the same cluster again. Pure.
import type { ClockSpeed } from "@lenj/base";
import type { PublishedPort } from "./published-port.js";

/** What the user chose, plus what was decided once at the first `up`. Kept in <state>/lab.json. */
export interface LabConfig {
  /** Short and unique on the host: names cgroups and the socket directory. */
  readonly id: string;
  /** The settings were inferred from the lab's other files, so the next start may correct those that are otherwise fixed. */
  readonly isGuessed?: true;
  /** Absent: the namespaces backend, or Compose if `containers` is set. */
  readonly backend?: "process";
  /** `npm start` fell back to the process backend. Nobody asked for fake pods, so only the shipped examples are simulated. */
  readonly runsOnlyExamples?: true;
  readonly nodes: number;
  readonly storeReplicas: number;
  /** Ports on 127.0.0.1 through which the host's own programs reach the lab. */
  readonly ports: {
    readonly apiserver: number;
    readonly grpc: number;
    /** lenj.lab.v1 with TLS. Each start chooses it. Absent in a Compose lab. */
    readonly labApi?: number;
    readonly stores: readonly number[];
    /** For Ingresses and Gateways: HTTP and HTTPS. */
    readonly ingress?: readonly [number, number];
    /** The image registry, over plain HTTP. */
    readonly registry?: number;
    /** The flags by which the user chose ports, such as "--port". Those ports are never replaced with free ones. */
    readonly chosen?: readonly string[];
    /** Further ports that a backend must keep between starts, by name. */
    readonly internal?: Readonly<Record<string, number>>;
  };
  /** Per node; undefined: no bound but the host's own. */
  readonly nodeMemoryBytes?: number;
  readonly nodeCPUs?: number;
  /** Of the file system that each kubelet has for its pods. Absent: the host's. */
  readonly nodeDiskBytes?: number;
  readonly containerRuntime: ContainerRuntime;
  /** How long pods stay bound to a node that is gone, unless they say so themselves; undefined: upstream's five minutes. */
  readonly evictionAfterSeconds?: number;
  /** Services that the host's own programs reach at a port of 127.0.0.1. */
  readonly published?: readonly PublishedPort[];
  /** False: images are only what was brought. Undefined: what nodes ask for is pulled from its registry. */
  readonly pullThrough?: boolean;
  /** The registries, as HOST[:PORT], from which pods pull with the host's `docker login`. */
  readonly registryLogins?: readonly string[];
  /** Undefined: one. Several are behind a balancer. */
  readonly apiservers?: number;
  /** Undefined: one. */
  readonly dnsReplicas?: number;
  /** Fake nodes, beside the others; undefined: none. */
  readonly fakeNodes?: number;
  /** The beginning of their names. Undefined: "fake-". */
  readonly fakeNodePrefix?: string;
  /** Groups of nodes that grow and shrink with their pods, as `--node-group` has them. */
  readonly nodeGroups?: readonly string[];
  /** The real nodes that these groups have now. */
  readonly groupNodes?: readonly GroupNode[];
  /** Its hosts are containers, which an engine starts and ends (deploy/docker-compose.yml). */
  readonly containers?: true;
  /** The Compose project that has its volumes, if the user runs `docker compose`. */
  readonly project?: string;
  /** The cluster's time of day goes faster than the host's, or began at another time. */
  readonly clock?: ClockSpeed;
  /** Nodes, pods and Services have IPv6 addresses, too. */
  readonly hasIPv6?: true;
  /** An IPv4 range, which a comma and an IPv6 range may follow. `rangesOf` adds the defaults. */
  readonly podSubnet?: string;
  readonly serviceSubnet?: string;
  /** The user's CNI plugin gives pods their addresses, routes and policies. */
  readonly lacksPodNetwork?: true;
  /** No proxy on the nodes programs Services. */
  readonly lacksServiceProxy?: true;
  /** What the user chose. LENJ_EGRESS or the host may still keep one start from having egress. Undefined: "off". */
  readonly egress?: "on" | "default" | "off";
  /** In this start, pods and nodes reach what the host reaches. */
  readonly hasEgress?: true;
  /** It does so through slirp4netns. Absent: through a veth pair, or Docker's network. */
  readonly usesSlirp?: true;
  /** Ports of the host's loopback that pods reach at host.lenj.internal. */
  readonly allowedHostPorts?: readonly HostPort[];
  /** Nodes see none of the user's directories except `mounts`. */
  readonly isolateNodes?: true;
  /** PVCs and emptyDir volumes lose unsynced writes in a power-off. */
  readonly hasVolatileVolumes?: true;
  readonly mounts?: readonly NodeMount[];
  readonly components?: Components;
  /** The lab runs upstream's components. A binary in `components` takes precedence. */
  readonly upstream?: Upstream;
  /** The lab runs the controller of chaos-mesh.org resources. */
  readonly hasChaosMesh?: true;
  /** The release that the cluster emulates, such as "1.34". Undefined: the one that Lenj implements. */
  readonly kubernetesVersion?: string;
  /** The components appear as pods in kube-system. */
  readonly hasSystemPods?: true;
  /** The lab stands in for a cluster of kind. */
  readonly kind?: KindCluster;
  /** Components share processes. */
  readonly isCompact?: true;
  /** Where other hosts find this lab, to join it. */
  readonly joinAddress?: { readonly address: string; readonly port: number };
  /** It is no lab of its own: this host has one node of another host's. */
  readonly member?: Member;
}

/** What `--upstream` found at the last start. */
export interface Upstream {
  readonly directory: string;
  /** Of the Kubernetes binaries, such as "1.34.3". */
  readonly version: string;
  readonly etcdVersion: string;
  /** Absolute paths, by kind of component. */
  readonly binaries: Readonly<Record<string, string>>;
}

/** One that a lab has now. */
export interface GroupNode {
  readonly name: string;
  readonly group: string;
  readonly address: string;
}

export interface KindCluster {
  readonly name: string;
  /** The first nodes are these, and all others are workers. */
  readonly controlPlanes: number;
  /** Which addresses it has on the network that the user's clusters share. Each start chooses it. */
  readonly block?: number;
  /** The clusters whose pods and Services its nodes route. */
  readonly connectedTo?: readonly string[];
  readonly portMappings?: readonly PortMapping[];
  /** Further names and addresses for the API server's certificate. */
  readonly certSANs?: readonly string[];
  /** The domain of its Services. Undefined: cluster.local. */
  readonly dnsDomain?: string;
  /** The search domains of its nodes. Undefined: the host's. */
  readonly dnsSearch?: readonly string[];
  /** Where control plane nodes serve the store's metrics. Undefined: at the store's own port. */
  readonly storeMetricsPort?: number;
  /** The API server's HOST:PORT in the exported kubeconfig, unless that is the lab's own port. A port mapping serves it. */
  readonly endpoint?: string;
}

/** A port of the host that leads to a port of a node. */
export interface PortMapping {
  readonly listenAddress: string;
  /** 0: any free one. */
  readonly hostPort: number;
  readonly protocol: "tcp" | "udp";
  /** The node's ordinal. */
  readonly node: number;
  readonly nodePort: number;
}

export interface HostPort {
  readonly port: number;
  readonly protocol: "tcp" | "udp";
}

/** By kind ("kubelet") or by process name ("node-1/kubelet"). */
export type Components = Readonly<Record<string, ComponentSettings>>;

export interface ComponentSettings {
  /** "--flag=value", with absolute paths. They replace the lab's own values of these flags. */
  readonly args?: readonly string[];
  /** The absolute path of the upstream binary to run instead. */
  readonly binary?: string;
  /** The lab leaves these flags out, because they would override the user's configuration file. */
  readonly omittedFlags?: readonly string[];
}

/** A path of the host that nodes see. Both paths are absolute. */
export interface NodeMount {
  readonly hostPath: string;
  readonly nodePath: string;
  readonly readOnly: boolean;
  /** The name of the only node that has it. */
  readonly node?: string;
}

export interface Member {
  /** Of the node. */
  readonly name: string;
  readonly link: RemoteLink;
  /** Where the lab lets other hosts in. */
  readonly lab: NonNullable<LabConfig["joinAddress"]>;
}

/** What a node on another host is told of the lab. */
export interface RemoteLink {
  /** Network identifier and UDP port of the VXLAN. */
  readonly id: number;
  readonly port: number;
  /** The node's address on the lab's network. */
  readonly address: string;
  /** Where the cluster's own processes find an api-server on that network. */
  readonly apiserver: string;
  /** As `podSubnet` and `serviceSubnet` of the lab. */
  readonly podCIDR: string;
  readonly serviceCIDR?: string;
  readonly dnsDomain?: string;
  readonly lacksPodNetwork?: true;
  readonly lacksServiceProxy?: true;
  readonly hasIPv6?: true;
  readonly clock?: ClockSpeed;
}

/** The embedded runtime, or the containerd installed on the host, one daemon a node. */
export type ContainerRuntime = "embedded" | "containerd";

/** Directories of a lab, absolute. */
export interface LabPaths {
  readonly state: string;
  readonly pki: string;
  readonly logs: string;
  readonly hosts: string;
  readonly kubeconfigs: string;
  /** Short path for unix sockets (their paths are limited to 107 bytes). */
  readonly sockets: string;
}

/** The resolv.conf of the nodes, in a lab that reaches its host. */
export const resolvConfOf = ({ state }: Pick<LabPaths, "state">): string => `${state}/resolv.conf`;

/** The lab API and the supervisor's internal service, both gRPC. */
export const apiSocketOf = ({ sockets }: LabPaths): string => `${sockets}/api.sock`;
/** The names on the network that kind clusters share, for cluster DNS. */
export const hostsFileOf = ({ sockets }: LabPaths): string => `${sockets}/hosts`;
/** An HTTP CONNECT proxy to addresses inside the lab. */
export const tunnelSocketOf = ({ sockets }: LabPaths): string => `${sockets}/tunnel.sock`;
