// What load balancers are told about this node: how many endpoints of a service it has. Pure.
// Upstream: pkg/proxy/healthcheck/service_health.go.
import type { corev1, discoveryv1 } from "@lenj/proto/k8s";
import { usablePortsOf } from "./service-map.js";

export interface ServiceHealth {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  readonly localEndpoints: number;
}

/** One for each service with a health check port: those that keep traffic on the node it came to. */
export function observeServiceHealth(
  services: readonly corev1.Service[],
  slices: readonly discoveryv1.EndpointSlice[],
  nodeName: string,
): ServiceHealth[] {
  return services.flatMap(({ metadata, spec }) => {
    const port = spec?.healthCheckNodePort ?? 0;
    if (port === 0 || spec?.type !== "LoadBalancer" || spec.externalTrafficPolicy !== "Local") return [];
    const { namespace = "", name = "", labels } = metadata ?? {};
    if (labels?.["service.kubernetes.io/service-proxy-name"] !== undefined) return [];
    // A pod counts once, although it is in a slice of each family.
    const local = slices
      .filter((slice) => slice.addressType === (spec.ipFamilies?.[0] ?? "IPv4") && usablePortsOf(slice).length > 0)
      .filter((slice) => slice.metadata?.namespace === namespace && slice.metadata.labels?.["kubernetes.io/service-name"] === name)
      .flatMap((slice) => slice.endpoints ?? [])
      .filter((endpoint) => endpoint.nodeName === nodeName && endpoint.conditions?.ready !== false);
    return [{ namespace, name, port, localEndpoints: new Set(local.map((endpoint) => endpoint.addresses?.[0])).size }];
  });
}

/** Status, headers and body of the answer. */
export function answerServiceHealth(
  health: ServiceHealth,
  isProxyHealthy: boolean,
): { status: number; headers: Record<string, string>; body: string } {
  return {
    status: health.localEndpoints > 0 && isProxyHealthy ? 200 : 503,
    headers: {
      "Content-Type": "application/json",
      "X-Content-Type-Options": "nosniff",
      "X-Load-Balancing-Endpoint-Weight": String(health.localEndpoints),
    },
    body: JSON.stringify(
      {
        service: { namespace: health.namespace, name: health.name },
        localEndpoints: health.localEndpoints,
        serviceProxyHealthy: isProxyHealthy,
      },
      undefined,
      "\t",
    ),
  };
}
