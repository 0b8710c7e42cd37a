// What an update that says less keeps. Source: kubernetes pkg/registry/core/service (patchAllocatedValues, dropTypeDependentFields).
import { semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { isExternallyAccessible, needsHealthCheck } from "./defaults.js";

/** Allocated values are carried over when left out, and dropped when the new type has no use for them. */
export function keepAllocations(service: corev1.Service, old: corev1.Service): void {
  const { spec } = service;
  const before = old.spec;
  if (spec === undefined || before === undefined) return;
  if (usesClusterIP(spec) && usesClusterIP(before)) {
    linkClusterIPs(spec, before);
    if (spec.ipFamilyPolicy === undefined && before.ipFamilyPolicy !== undefined) spec.ipFamilyPolicy = before.ipFamilyPolicy;
  }
  if (!usesClusterIP(before) && spec.clusterIP && (spec.clusterIPs ?? []).length === 0) spec.clusterIPs = [spec.clusterIP];
  if (usesNodePorts(spec) && usesNodePorts(before)) keepNodePorts(spec, before);
  if (needsHealthCheck(spec) && needsHealthCheck(before) && !spec.healthCheckNodePort && before.healthCheckNodePort !== undefined)
    spec.healthCheckNodePort = before.healthCheckNodePort;
  dropUnused(spec, before);
}

/**
 * `clusterIP` and `clusterIPs` say the same, and clients may know the first one only: whichever they changed or cleared counts for both.
 * A change of an address is left to validation. Source: normalizeClusterIPs, patchAllocatedValues.
 */
function linkClusterIPs(spec: corev1.ServiceSpec, before: corev1.ServiceSpec): void {
  const had = before.clusterIPs ?? [];
  const isCleared = !spec.clusterIP && Boolean(before.clusterIP);
  const isChanged = (spec.clusterIP ?? "") !== (before.clusterIP ?? "") && !isCleared;
  const isPluralKept = JSON.stringify(spec.clusterIPs ?? []) === JSON.stringify(had);
  if (isChanged && spec.clusterIP && (isPluralKept || (spec.clusterIPs ?? []).length === 0)) spec.clusterIPs = [spec.clusterIP];
  if (isCleared && isPluralKept) delete spec.clusterIPs;
  if (!spec.clusterIP && before.clusterIP !== undefined) spec.clusterIP = before.clusterIP;
  if ((spec.clusterIPs ?? []).length === 0 && had.length > 0) spec.clusterIPs = [...had];
}

function keepNodePorts(spec: corev1.ServiceSpec, before: corev1.ServiceSpec): void {
  const taken = new Set(spec.ports?.map(({ nodePort }) => nodePort));
  for (const port of spec.ports ?? []) {
    const known = before.ports?.find(({ name }) => name === port.name)?.nodePort;
    if (!port.nodePort && known && !taken.has(known)) port.nodePort = known;
  }
}

/** Values that the old type needed, the new one may not have, and the update only repeats. */
function dropUnused(spec: corev1.ServiceSpec, before: corev1.ServiceSpec): void {
  if (usesClusterIP(before) && !usesClusterIP(spec)) {
    // A client that knows only `clusterIP` repeats or clears it, and leaves `clusterIPs` alone or out.
    const isPluralKept = (spec.clusterIPs ?? []).length === 0 || semanticEqual(spec.clusterIPs, before.clusterIPs);
    if (isPluralKept && (!spec.clusterIP || spec.clusterIP === before.clusterIP)) {
      delete spec.clusterIP;
      delete spec.clusterIPs;
    }
    if (semanticEqual(spec.ipFamilies, before.ipFamilies)) delete spec.ipFamilies;
    if (spec.ipFamilyPolicy === before.ipFamilyPolicy) delete spec.ipFamilyPolicy;
  }
  if (mayHaveNodePorts(before) && !mayHaveNodePorts(spec)) {
    for (const port of spec.ports ?? []) if (before.ports?.some((candidate) => candidate.nodePort === port.nodePort)) delete port.nodePort;
  }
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
