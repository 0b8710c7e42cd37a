// The addresses and ports of a lab's network. Pure.
import { parseNodeGroup } from "@lenj/node-autoscaler/groups";
import type { LabConfig } from "./config.js";

export const addressPlan = {
  address: "10.200.0.1",
  prefixLength: 16,
  bridge: "br0",
  registryPort: 5000,
  /** Where pods push images. */
  registryPushPort: 5001,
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

export const storePorts = { client: 2379, peer: 2380, metrics: 2381 } as const;
export const apiserverPorts = { rest: 6443, grpc: 6444 } as const;

export const storeAddress = (ordinal: number): string => `10.200.0.${10 + ordinal}`;
export const apiserverAddress = (ordinal: number): string => `10.200.0.${20 + ordinal}`;
/** Where the cluster's own processes find an api-server. */
export const clusterAddress = ({ apiservers = 1 }: Pick<LabConfig, "apiservers">): string =>
  apiservers === 1 ? apiserverAddress(1) : balancerAddress;
export const balancerAddress = "10.200.0.20";
export const nodeAddress = (ordinal: number): string => `10.200.1.${ordinal}`;
/** Of all real nodes, in both families. */
export const nodeRanges = [`${nodeAddress(0)}/24`, `${addressPlan.prefixIPv6}1:0/112`];
export const schedulerAddress = "10.200.0.31";
export const controllerManagerAddress = "10.200.0.41";
export const dnsAddress = (ordinal: number): string => `10.200.0.${52 + ordinal}`;
/** With system pods there are at least two, as in kubeadm's clusters. */
export const dnsReplicasOf = ({ dnsReplicas = 1, hasSystemPods }: Pick<LabConfig, "dnsReplicas" | "hasSystemPods">): number =>
  Math.max(dnsReplicas, hasSystemPods === true ? 2 : 1);
export const dnsHealthPort = 8181;
export const dnsMetricsPort = 9153;
/** Addresses reserved for DNS replicas. A node on another host does not know how many there are. */
export const dnsAddressCount = 3;
export const chaosMeshAddress = "10.200.0.63";
export const provisionerAddress = "10.200.0.64";
export const chaosMeshPorts = { webhook: 9443, health: 10_248 } as const;
export const fakeNodesAddress = "10.200.0.61";
/** Of the fake nodes themselves; their pods have addresses of the cluster's range, where nobody answers. */
export const fakeNodesRange = "10.200.128.0/18";
export const autoscalerAddress = "10.200.0.62";
/** Of fake nodes that come and go. */
export const groupRange = "10.200.192.0/18";

const addressesFrom = (third: number, count: number): string[] =>
  ordinals(count).map((n) => `10.200.${third + ((n + 1) >> 8)}.${(n + 1) & 255}`);
/** The address of each, in the order in which their process gives them out. */
export const fakeNodeAddresses = (count: number): string[] => addressesFrom(128, count);
export const groupNodeAddresses = (count: number): string[] => addressesFrom(192, count);

/** So many nodes there may be in all groups together. */
export const groupNodesMax = ({ nodeGroups = [] }: Pick<LabConfig, "nodeGroups">): number =>
  nodeGroups.reduce((sum, text) => sum + parseNodeGroup(text).max, 0);

/** Every node has 254 addresses for its pods. */
export const podCIDROf = (config: Pick<LabConfig, "nodes" | "fakeNodes" | "nodeGroups" | "member">): string =>
  config.member !== undefined
    ? config.member.link.podCIDR
    : config.nodes + (config.fakeNodes ?? 0) + groupNodesMax(config) > 250
      ? addressPlan.widePodCIDR
      : addressPlan.podCIDR;

/** All ranges that pods of the cluster have addresses of, with a comma between them. */
export const podRangesOf = (config: Parameters<typeof podCIDROf>[0] & Pick<LabConfig, "hasIPv6">): string =>
  [podCIDROf(config), ...(config.hasIPv6 === true ? [addressPlan.podCIDRIPv6] : [])].join();

/** A host's second address: "10.200.1.2" is fd00:10:200::1:2, too. */
export const addressIPv6Of = (address: string): string => `${addressPlan.prefixIPv6}${address.split(".").slice(2).join(":")}`;

/** The addresses from which the ingress proxy connects to pods. */
export const ingressAddressesOf = ({ hasIPv6 }: Pick<LabConfig, "hasIPv6">): string[] => [
  addressPlan.ingressAddress,
  ...(hasIPv6 === true ? [addressIPv6Of(addressPlan.ingressAddress)] : []),
];

/** 1, 2, ... count. */
export const ordinals = (count: number): number[] => Array.from({ length: count }, (_, offset) => offset + 1);
