// Which flows the kernel must forget: those to endpoints that are gone. Pure.
//
// A flow keeps its endpoint for as long as it is used. A UDP client never learns that it is gone, and a TCP client whose
// connection never came about meets the same dead end when it uses that port again within two minutes.
// Upstream: pkg/proxy/conntrack, which leaves out TCP.
import type { Flow } from "@lenj/syscalls";
import type { ServicePort } from "./service-map.js";

/** Flows to a service that lead to none of its endpoints. */
export function planStaleFlows(ports: readonly ServicePort[], flows: readonly Flow[], nodeIPs: readonly string[]): Flow[] {
  const endpointsByTarget = new Map<string, ReadonlySet<string>>();
  for (const port of ports) {
    const endpoints = new Set(endpointsOf(port));
    // As upstream, a UDP client keeps its endpoint until there is another.
    if (port.protocol === "udp" && endpoints.size === 0) continue;
    for (const ip of [...port.clusterIPs, ...port.externalIPs]) endpointsByTarget.set(`${port.protocol} ${ip}:${port.port}`, endpoints);
    for (const ip of port.nodePort === undefined ? [] : nodeIPs)
      endpointsByTarget.set(`${port.protocol} ${ip}:${port.nodePort}`, endpoints);
  }
  return flows.filter((flow) => {
    const endpoints = endpointsByTarget.get(`${flow.protocol} ${flow.serviceIP}:${flow.servicePort}`);
    return endpoints !== undefined && !endpoints.has(`${flow.endpointIP}:${flow.endpointPort}`);
  });
}

/** Whether an endpoint that took traffic before does so no longer. */
export function hasLostEndpoint(before: readonly ServicePort[], after: readonly ServicePort[]): boolean {
  const now = new Set(after.flatMap((port) => endpointsOf(port).map((endpoint) => `${port.name} ${port.protocol} ${endpoint}`)));
  return before.some((port) => endpointsOf(port).some((endpoint) => !now.has(`${port.name} ${port.protocol} ${endpoint}`)));
}

/** Whether a UDP address begins to be served: who has sent to it before has a flow that leads nowhere. */
export function hasNewUDPTarget(before: readonly ServicePort[], after: readonly ServicePort[]): boolean {
  const served = new Set(udpTargetsOf(before));
  return udpTargetsOf(after).some((target) => !served.has(target));
}

const udpTargetsOf = (ports: readonly ServicePort[]): string[] =>
  ports
    .filter((port) => port.protocol === "udp" && endpointsOf(port).length > 0)
    .flatMap(({ clusterIPs, externalIPs, port, nodePort }) => [
      ...[...clusterIPs, ...externalIPs].map((ip) => `${ip}:${port}`),
      `${port} at ${nodePort}`,
    ]);

const endpointsOf = (port: ServicePort): string[] =>
  (port.servingEndpoints ?? port.clusterEndpoints).map((endpoint) => `${endpoint.ip}:${endpoint.port}`);
