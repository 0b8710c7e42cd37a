// The types of a lab's topology: its hosts and the processes on them.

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
  | "fake-nodes"
  | "chaos-mesh"
  | "provisioner"
  | "node-autoscaler";

export interface Host {
  readonly name: string;
  readonly address: string;
  /**
   * A node is a sandbox with namespaces of its own; a control-plane host is a network namespace; a machine is on another host. The last
   * two have no address: they are bridges, with another cluster or programs of the host behind them.
   */
  readonly kind: "control-plane" | "node" | "machine" | "cluster" | "client";
  /** It answers at all of these addresses, too. */
  readonly range?: string;
  /** In a kind cluster: the node whose partitions and power-offs include it. */
  readonly standsOn?: string;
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
  /** A replica that a compact lab moves to the host of the first, because it exists only for the sake of its pod. */
  readonly joinsFirstReplica?: true;
  /** Plain-HTTP health endpoint on the lab's network, or inside the node, as host:port. */
  readonly health: string;
}

export interface Topology {
  readonly hosts: readonly Host[];
  readonly processes: readonly ProcessSpec[];
}

/** A node's IPv4 address, by destination: a range, or the address of one pod. */
export type PodRoutes = ReadonlyMap<string, string>;

/** Stands for the lab's own address, from which the supervisor, the ingress, load balancers and experiments send. */
export const labHost = "lab";
