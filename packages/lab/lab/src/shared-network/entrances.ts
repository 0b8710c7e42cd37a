// Through which node a client outside the cluster reaches its Services. Pure.
//
// E1. As a cloud's load balancer does, it asks each node's proxy: at the Service's health check port, or else at the proxy's own.
// E2. A destination keeps its node while that passes, so connections last. It also keeps it while none passes.
import { isInRange } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import type { LabConfig } from "../topology/config.js";
import { rangesOf } from "../topology/ranges.js";
import type { Host } from "../topology/spec.js";
import { isPrivate, loadBalancerRangeOf } from "./plan.js";

export const proxyHealthPort = 10_256;

/** E1. The destinations, by the port that decides on their node. */
export function planHealthChecks(config: LabConfig, services: readonly corev1.Service[]): Map<number, string[]> {
  const range = loadBalancerRangeOf(config);
  const ofServices = services.flatMap(({ spec: { healthCheckNodePort: port } = {}, status }) => {
    const addresses = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip }) => (ip !== undefined && isInRange(ip, range) ? ip : []));
    return port && addresses.length > 0 ? [[port, addresses] as const] : [];
  });
  return new Map([[proxyHealthPort, [range, ...rangesOf(config).services]], ...ofServices]);
}

export const reachableNodesOf = (config: LabConfig, hosts: readonly Host[]): string[] =>
  hosts.flatMap(({ kind, address }) => (kind === "node" && !(config.kind !== undefined && isPrivate(address, config)) ? address : []));

/** E2 */
export async function chooseNode(
  nodes: readonly string[],
  last: string | undefined,
  passes: (node: string) => Promise<boolean>,
): Promise<string | undefined> {
  const kept = nodes.find((node) => node === last) ?? nodes[0];
  if (kept === undefined || (await passes(kept))) return kept;
  const results = await Promise.all(nodes.map((node) => node !== kept && passes(node)));
  return nodes[results.indexOf(true)] ?? kept;
}
