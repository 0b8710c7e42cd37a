// Routes that let any pod reach any pod: each other node's pod range through that node. Pure.
import type { corev1 } from "@lenj/proto/k8s";
import { familyOf, type IPFamily, wordsOf } from "./ip-family.js";
import { inStandardForm } from "./ip-ranges.js";
import { formatRemoval } from "./nft-table.js";

/** Gateway (a node's address) by destination (a pod range). */
export type RouteSet = ReadonlyMap<string, string>;

export function planRoutes(nodes: readonly corev1.Node[], ownName: string): RouteSet {
  const routes = new Map<string, string>();
  for (const node of nodes) {
    if (node.metadata?.name === ownName) continue;
    for (const podCIDR of (node.spec?.podCIDRs ?? [node.spec?.podCIDR ?? ""]).map(inStandardForm)) {
      const gateway = nodeInternalIP(node, familyOf(podCIDR));
      if (gateway !== undefined && podCIDR !== "") routes.set(podCIDR, gateway);
    }
  }
  return routes;
}

export function nodeInternalIP(node: corev1.Node, family: IPFamily = "IPv4"): string | undefined {
  return (node.status?.addresses ?? []).find(({ type, address = "" }) => type === "InternalIP" && familyOf(address) === family)?.address;
}

/** Lines for `ip -batch`; empty when nothing changed. */
export function formatRouteChanges(installed: RouteSet, desired: RouteSet): string {
  const gone = [...installed.keys()]
    .filter((destination) => !desired.has(destination))
    .map((destination) => `route del ${destination} proto ${routeProtocol}`);
  const changed = [...desired]
    .filter(([destination, gateway]) => installed.get(destination) !== gateway)
    .map(([destination, gateway]) => `route replace ${destination} via ${gateway} proto ${routeProtocol}`);
  return [...gone, ...changed].map((line) => `${line}\n`).join("");
}

/** Marks the routes as the proxy's, so that a restarted one can tell its own (numbers above 127 are free for use). */
export const routeProtocol = 188;

/** Name of the table that gives pods' packets to the outside the node's own address. */
export const podTableName = "lenj-pods";

/** An nftables script for that table; `clusterCIDR` holds all pods' addresses. Empty: there is no such table. */
export function formatPodMasquerade(clusterCIDR: string, family: IPFamily = "IPv4"): string {
  const { ip } = wordsOf[family];
  const remove = formatRemoval({ family: ip, name: podTableName });
  if (clusterCIDR === "") return remove;
  return `${remove}table ${ip} ${podTableName} {
  chain nat-postrouting {
    type nat hook postrouting priority 101;
    ${ip} saddr ${clusterCIDR} ${ip} daddr != ${clusterCIDR} masquerade fully-random
  }
}
`;
}
