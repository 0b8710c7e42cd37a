// The addresses and ports of a lab's network. Pure.
import { addressIn, hostAddressAt, labRanges } from "@lenj/base";
import { parseNodeGroup } from "@lenj/node-autoscaler/groups";
import type { LabConfig } from "./config.js";

const prefixIPv6 = "fd00:10:200::";

export const addressPlan = {
  address: hostAddressAt(0, 1),
  prefixLength: 16,
  bridge: "br0",
  registryPort: 5000,
  /** Where pods push images. */
  registryPushPort: 5001,
  ingressAddress: hostAddressAt(0, 80),
  /** The ingress proxy gives each Gateway one of these addresses. */
  gatewayRange: `${hostAddressAt(8, 0)}/22`,
  /** The hosts' network in the other family, where a lab has it. */
  prefixIPv6,
  rangeIPv6: `${prefixIPv6}/64`,
  prefixLengthIPv6: 64,
  /** Of the links by which labs reach their host's networks. */
  egressRange: "10.201.0.0/16",
  clusterDomain: "cluster.local",
} as const;

export const storePorts = { client: 2379, peer: 2380, metrics: 2381 } as const;
export const apiserverPorts = { rest: 6443, grpc: 6444 } as const;

export const storeAddress = (ordinal: number): string => hostAddressAt(0, 10 + ordinal);
export const apiserverAddress = (ordinal: number): string => hostAddressAt(0, 20 + ordinal);
/** Where the cluster's own processes find an api-server. */
export const clusterAddress = ({ apiservers = 1 }: Pick<LabConfig, "apiservers">): string =>
  apiservers === 1 ? apiserverAddress(1) : balancerAddress;
export const balancerAddress = hostAddressAt(0, 20);
/** The nodes of each kind cluster have a block of their own. Every other lab has the first. */
export const nodeAddress = (ordinal: number, { kind }: Pick<LabConfig, "kind"> = {}): string =>
  hostAddressAt(kind?.block ? 32 + kind.block : 1, ordinal);
export const groupNodeAddress = (ordinal: number): string => hostAddressAt(4, ordinal);
/** Of all real nodes, in both families. */
export const nodeRanges = {
  ip: [`${nodeAddress(0)}/24`, `${hostAddressAt(32, 0)}/19`],
  ip6: [`${prefixIPv6}1:0/112`, `${prefixIPv6}32:0-${prefixIPv6}63:ffff`],
} as const;
export const schedulerAddress = hostAddressAt(0, 31);
export const controllerManagerAddress = hostAddressAt(0, 41);
export const dnsAddress = (ordinal: number): string => hostAddressAt(0, 52 + ordinal);
/** With system pods there are at least two, as in kubeadm's clusters. */
export const dnsReplicasOf = ({ dnsReplicas = 1, hasSystemPods }: Pick<LabConfig, "dnsReplicas" | "hasSystemPods">): number =>
  Math.max(dnsReplicas, hasSystemPods === true ? 2 : 1);
export const dnsHealthPort = 8181;
export const dnsMetricsPort = 9153;
/** Addresses reserved for DNS replicas. A node on another host does not know how many there are. */
export const dnsAddressCount = 3;
export const chaosMeshAddress = hostAddressAt(0, 63);
export const provisionerAddress = hostAddressAt(0, 64);
export const chaosMeshPorts = { webhook: 9443, health: 10_248 } as const;
export const fakeNodesAddress = hostAddressAt(0, 61);
export const autoscalerAddress = hostAddressAt(0, 62);

const addressesFrom = (range: string, count: number): string[] => ordinals(count).map((n) => addressIn(range, n + 1));
/** The address of each, in the order in which their process gives them out. */
export const fakeNodeAddresses = (count: number): string[] => addressesFrom(labRanges.fakeNodes, count);
export const groupNodeAddresses = (count: number): string[] => addressesFrom(labRanges.fakeGroupNodes, count);

/** So many nodes there may be in all groups together. */
export const groupNodesMax = ({ nodeGroups = [] }: Pick<LabConfig, "nodeGroups">): number =>
  nodeGroups.reduce((sum, text) => sum + parseNodeGroup(text).max, 0);

/** A host's second address: "10.200.1.2" is fd00:10:200::1:2, too. */
export const addressIPv6Of = (address: string): string => `${addressPlan.prefixIPv6}${address.split(".").slice(2).join(":")}`;

/** The addresses from which the ingress proxy connects to pods. */
export const ingressAddressesOf = ({ hasIPv6 }: Pick<LabConfig, "hasIPv6">): string[] => [
  addressPlan.ingressAddress,
  ...(hasIPv6 === true ? [addressIPv6Of(addressPlan.ingressAddress)] : []),
];

/** 1, 2, ... count. */
export const ordinals = (count: number): number[] => Array.from({ length: count }, (_, offset) => offset + 1);
