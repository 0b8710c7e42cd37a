// What an update that says less keeps. Source: kubernetes pkg/registry/core/service (patchAllocatedValues, dropTypeDependentFields).
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { isExternallyAccessible, needsHealthCheck } from "./defaults.js";

/** Before allocation: allocated values are carried over when left out. */
export function keepAllocations(service: corev1.Service, old: corev1.Service): void {
  const { spec } = service;
  const before = old.spec;
  if (spec === undefined || before === undefined) return;
  if (usesClusterIP(spec) && usesClusterIP(before)) {
    spec.clusterIP ||= before.clusterIP;
    spec.clusterIPs ??= before.clusterIPs?.slice();
    spec.ipFamilyPolicy ??= before.ipFamilyPolicy;
  }
  linkClusterIPs(spec, before);
  if (usesNodePorts(spec) && usesNodePorts(before)) keepNodePorts(spec, before);
  if (needsHealthCheck(spec) && needsHealthCheck(before) && !spec.healthCheckNodePort && before.healthCheckNodePort !== undefined)
    spec.healthCheckNodePort = before.healthCheckNodePort;
}

/**
 * `clusterIP` and `clusterIPs` say the same, and clients may know the first one only: whichever they changed or cleared counts for both.
 * A change of an address is left to validation. Source: normalizeClusterIPs, patchAllocatedValues.
 */
function linkClusterIPs(spec: corev1.ServiceSpec, before: corev1.ServiceSpec): void {
  if (spec.clusterIP === before.clusterIP) spec.clusterIPs ??= before.clusterIPs?.slice();
  else if (semanticEqual(spec.clusterIPs, before.clusterIPs)) spec.clusterIPs = spec.clusterIP ? [spec.clusterIP] : undefined;
}

function keepNodePorts(spec: corev1.ServiceSpec, before: corev1.ServiceSpec): void {
  const taken = new Set(spec.ports?.map(({ nodePort }) => nodePort));
  for (const port of spec.ports ?? []) {
    const known = before.ports?.find(({ name }) => name === port.name)?.nodePort;
    if (!port.nodePort && known && !taken.has(known)) port.nodePort = known;
  }
}

/** Values that the old type needed, the new one may not have, and the update only repeats. */
export function dropUnused({ spec = {} }: corev1.Service, { spec: before = {} }: corev1.Service): void {
  if (usesClusterIP(before) && !usesClusterIP(spec)) {
    if (spec.clusterIP === before.clusterIP && semanticEqual(spec.clusterIPs, before.clusterIPs)) {
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    if (semanticEqual(spec.ipFamilies, before.ipFamilies)) delete spec.ipFamilies;
    if (spec.ipFamilyPolicy === before.ipFamilyPolicy) delete spec.ipFamilyPolicy;
  }
  const isRepeated = ({ nodePort }: corev1.ServicePort): boolean =>
    !nodePort || (before.ports ?? []).some((old) => old.nodePort === nodePort);
  if (mayHaveNodePorts(before) && !mayHaveNodePorts(spec) && spec.ports?.every(isRepeated))
    for (const port of spec.ports) delete port.nodePort;
  if (needsHealthCheck(before) && !needsHealthCheck(spec) && spec.healthCheckNodePort === before.healthCheckNodePort)
    delete spec.healthCheckNodePort;
  if (before.type === "LoadBalancer" && spec.type !== "LoadBalancer") {
    if (spec.allocateLoadBalancerNodePorts === before.allocateLoadBalancerNodePorts) delete spec.allocateLoadBalancerNodePorts;
    if (spec.loadBalancerClass === before.loadBalancerClass) delete spec.loadBalancerClass;
  }
  if (isExternallyAccessible(before) && !isExternallyAccessible(spec) && spec.externalTrafficPolicy === before.externalTrafficPolicy)
    delete spec.externalTrafficPolicy;
}

const mayHaveNodePorts = ({ type }: corev1.ServiceSpec): boolean => type === "NodePort" || type === "LoadBalancer";
const usesClusterIP = ({ type }: corev1.ServiceSpec): boolean => type !== "ExternalName";
const usesNodePorts = ({ type, allocateLoadBalancerNodePorts }: corev1.ServiceSpec): boolean =>
  type === "NodePort" || (type === "LoadBalancer" && allocateLoadBalancerNodePorts !== false);
