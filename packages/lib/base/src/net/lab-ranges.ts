// The address ranges that every kind of lab has, whether its network is real or simulated. ARCHITECTURE.md has the whole plan.
import { formatIP, parseIPRange } from "./ip-address.js";

/** An address on the network of a lab's hosts. */
export const hostAddressAt = (third: number, fourth: number): string => `10.200.${third}.${fourth}`;

export const labRanges = {
  hosts: `${hostAddressAt(0, 0)}/16`,
  /** Of Services of type LoadBalancer: every host takes them for neighbours, and the proxies answer. */
  loadBalancers: `${hostAddressAt(64, 0)}/18`,
  /** Of the fake nodes themselves; their pods have addresses of the cluster's range, where nobody answers. */
  fakeNodes: `${hostAddressAt(128, 0)}/19`,
  /** Of fake nodes that come and go. */
  fakeGroupNodes: `${hostAddressAt(192, 0)}/19`,
  /** These two unless the user chooses others. */
  pods: "10.244.0.0/16",
  services: "10.96.0.0/16",
} as const;

/** The address that lies `offset` behind the beginning of a range. */
export function addressIn(range: string, offset: number): string {
  const { first, family } = parseIPRange(range);
  return formatIP(first + BigInt(offset), family);
}

/** As in kubeadm's clusters, it is the tenth of the Service range. */
export const dnsServiceIn = (services: string): string => addressIn(services, 10);
