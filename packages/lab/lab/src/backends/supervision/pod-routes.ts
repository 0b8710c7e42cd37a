// Through which node the lab's bridge reaches each pod. Pure.

import { labRanges, parseIP, parseIPRange } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../../topology/addresses.js";
import type { Host } from "../../topology/spec.js";

function isIn(ranges: readonly string[], text: string): boolean {
  const ip = parseIP(text);
  return ranges.map(parseIPRange).some(({ family, first, size }) => ip?.family === family && ip.value >= first && ip.value < first + size);
}

/** A pod's status may name any address. Those of hostNetwork and system pods are on the bridge itself. */
const unroutable = [labRanges.hosts, addressPlan.rangeIPv6, addressPlan.egressRange, "0.0.0.0/8", "127.0.0.0/8", "224.0.0.0/3", "::/8"];

/** The pod CIDRs of each node, and the single addresses that a CNI plugin has taken from elsewhere. */
export function planPodRoutes(
  hosts: readonly Pick<Host, "name" | "address">[],
  nodes: readonly corev1.Node[],
  pods: readonly corev1.Pod[],
): Map<string, string> {
  const addresses = new Map(hosts.map(({ name, address }) => [name, address]));
  const ranges = new Map(nodes.map(({ metadata, spec }) => [metadata?.name ?? "", spec?.podCIDRs ?? []]));
  const isLeaving = ({ metadata }: corev1.Pod): number => Number(metadata?.deletionTimestamp !== undefined);
  // An address may be in use again before its former pod is gone. The last entry counts.
  const ofPods = pods
    .filter(({ status }) => status?.phase !== "Succeeded" && status?.phase !== "Failed")
    .sort((left, right) => isLeaving(right) - isLeaving(left))
    .map(({ spec: { nodeName = "" } = {}, status }) => {
      const ips = (status?.podIPs ?? []).map(({ ip = "" }) => ip);
      return [nodeName, ips.filter((ip) => parseIP(ip) && !isIn([...unroutable, ...(ranges.get(nodeName) ?? [])], ip))] as const;
    });
  return new Map(
    [...ranges, ...ofPods].flatMap(([name, destinations]) => {
      const address = addresses.get(name);
      return address === undefined ? [] : destinations.map((destination) => [destination, address] as const);
    }),
  );
}
