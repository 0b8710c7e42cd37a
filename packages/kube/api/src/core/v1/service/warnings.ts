// Fields of a Service that are deprecated or ignored. Source: kubernetes pkg/api/service/warnings.go.
import { FieldPath } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { addressWarnings } from "../../../validation/addresses.js";
import { warnEach } from "../../../validation/warnings.js";

const topologyHints = "service.kubernetes.io/topology-aware-hints";

export function serviceWarnings({ metadata, spec = {} }: corev1.Service): string[] {
  const isHeadless = spec.type === "ClusterIP" && spec.clusterIP === "None" && hasFeature("headlessServiceWarnings");
  const isExternal = spec.type === "ExternalName";
  const hasExternalIPs = spec.externalIPs !== undefined;
  const rules: readonly (readonly [applies: boolean, string])[] = [
    [
      metadata?.annotations?.[topologyHints] !== undefined,
      `annotation ${topologyHints} is deprecated, please use service.kubernetes.io/topology-mode instead`,
    ],
    [isHeadless && Boolean(spec.loadBalancerIP), "spec.loadBalancerIP is ignored for headless services"],
    [isHeadless && hasExternalIPs, "spec.externalIPs is ignored for headless services"],
    [isHeadless && spec.sessionAffinity !== "None", "spec.SessionAffinity is ignored for headless services"],
    [
      hasExternalIPs && !isHeadless && !isExternal && hasFeature("externalIPsAreDeprecated"),
      "spec.externalIPs is deprecated and may no longer be implemented in some clusters",
    ],
    [hasExternalIPs && isExternal, 'spec.externalIPs is ignored when spec.type is "ExternalName"'],
    [Boolean(spec.externalName) && !isExternal, 'spec.externalName is ignored when spec.type is not "ExternalName"'],
    [
      spec.trafficDistribution === "PreferClose" && hasFeature("preferCloseIsDeprecated"),
      'spec.trafficDistribution: "PreferClose" is deprecated; use "PreferSameZone"',
    ],
  ];
  return [
    ...rules.filter(([applies]) => applies).map(([, text]) => text),
    ...(["clusterIPs", "externalIPs", "loadBalancerSourceRanges"] as const).flatMap((field) =>
      warnEach(spec[field], FieldPath.of("spec", field), addressWarnings),
    ),
    ...addressWarnings(spec.loadBalancerIP, FieldPath.of("spec", "loadBalancerIP")),
  ];
}
