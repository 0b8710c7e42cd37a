// The address ranges of a lab's pods and Services: the user's, or the defaults. Pure.
import { addressIn, dnsServiceIn, type IPRange, labRanges, parseIPRange } from "@lenj/base";
import { addressPlan, groupNodesMax } from "./addresses.js";
import type { LabConfig } from "./config.js";

/** The IPv4 range, and then that of IPv6 if the lab has both families. */
export type FamilyRanges = readonly [string, ...string[]];

export interface Ranges {
  readonly pods: FamilyRanges;
  readonly services: FamilyRanges;
  /** The cluster IPs of these two Services. */
  readonly kubernetes: string;
  readonly dns: string;
}

export type RangeConfig = Partial<
  Pick<LabConfig, "nodes" | "fakeNodes" | "nodeGroups" | "member" | "hasIPv6" | "podSubnet" | "serviceSubnet">
>;

/** Room for 1,024 nodes; that of a smaller cluster is the first part of it. */
export const widePodRange = labRanges.pods.replace(/\d+$/, "14");
const ipv6Defaults = { pods: "fd00:10:244::/48", services: "fd00:10:96::/112" } as const;
/** The controller manager gives each node so many addresses for its pods. */
const nodeRangeSize = { IPv4: 2n ** 8n, IPv6: 2n ** 64n } as const;
/** It refuses a range with room for more nodes than this, and the API server one with more Services. */
const [nodeRangesMax, servicesMax] = [2n ** 16n, 2n ** 20n];
/** Cluster DNS has the tenth address. */
const servicesMin = 16n;

const nodeCountOf = (config: RangeConfig): number => (config.nodes ?? 1) + (config.fakeNodes ?? 0) + groupNodesMax(config);

export function rangesOf(config: RangeConfig = {}): Ranges {
  const complete = (given: string, ipv6Default: string): FamilyRanges => {
    const [ipv4 = "", ipv6 = ipv6Default] = given.split(",");
    return config.hasIPv6 === true ? [ipv4, ipv6] : [ipv4];
  };
  const link = config.member?.link;
  const pods = complete(
    link?.podCIDR ?? config.podSubnet ?? (nodeCountOf(config) > 250 ? widePodRange : labRanges.pods),
    ipv6Defaults.pods,
  );
  const services = complete(link?.serviceCIDR ?? config.serviceSubnet ?? labRanges.services, ipv6Defaults.services);
  return { pods, services, kubernetes: addressIn(services[0], 1), dns: dnsServiceIn(services[0]) };
}

/** With the host bits cleared. Throws Error unless the text is an IPv4 range, which a comma and an IPv6 range may follow. */
export function parseSubnets(text: string): string {
  const ranges = text.split(",").map(parseIPRange);
  if (!["IPv4", "IPv4,IPv6"].includes(ranges.map(({ family }) => family).join()))
    throw new Error(`${text} must be an IPv4 range, or an IPv4 and then an IPv6 range`);
  return ranges.map((range) => range.text).join();
}

export function overlaps(one: string, other: string): boolean {
  const [a, b] = [parseIPRange(one), parseIPRange(other)];
  return a.family === b.family && a.first < b.first + b.size && b.first < a.first + a.size;
}

const reserved: Readonly<Record<string, readonly string[]>> = {
  "the network of the lab's hosts": [labRanges.hosts, addressPlan.rangeIPv6],
  "the lab's link for egress": [addressPlan.egressRange],
  "a range that cannot be routed": ["0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/4", "::/8", "fe80::/10", "ff00::/8"],
};

/** Why a lab cannot have its ranges. */
export function findRangeProblem(config: RangeConfig): string | undefined {
  const { pods, services } = rangesOf(config);
  const nodes = BigInt(nodeCountOf(config));
  const podProblemOf = ({ size, family }: IPRange): string | false => {
    const room = size / nodeRangeSize[family];
    return room < nodes ? `has room for the pods of ${room} of ${nodes} nodes` : room > nodeRangesMax && "is too large";
  };
  const serviceProblemOf = ({ size }: IPRange): string | false =>
    (size < servicesMin || size > servicesMax) && `must have from ${servicesMin} to ${servicesMax} addresses`;
  const kinds = [
    ["pod", pods, config.podSubnet, podProblemOf, reserved],
    ["Service", services, config.serviceSubnet, serviceProblemOf, { ...reserved, "the pod subnet": pods }],
  ] as const;
  for (const [kind, ranges, given, sizeProblemOf, others] of kinds) {
    if (given?.includes(",") && config.hasIPv6 !== true) return `The ${kind} subnet ${given} has an IPv6 range, but the lab has only IPv4.`;
    for (const range of ranges) {
      const [clash] = Object.entries(others).flatMap(([name, taken]) =>
        taken.filter((one) => overlaps(range, one)).map((one) => `overlaps ${one}, ${name}`),
      );
      const problem = clash ?? sizeProblemOf(parseIPRange(range));
      if (problem) return `The ${kind} subnet ${range} ${problem}. Choose another.`;
    }
  }
  return undefined;
}
