// The ResourceClaims of a pod, and what keeps the pod from using them on any node. Pure.
import { objectName } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { PodRefusal } from "../../core/framework.js";
import type { DeviceView } from "../../core/node-snapshot.js";

/** Of one claim. */
const consumersMax = 256;

/** Until all of them exist, the pod does not enter the queue. */
export function claimsOf(pod: corev1.Pod, devices: DeviceView): resourcev1.ResourceClaim[] | PodRefusal {
  const { namespace = "", uid } = pod.metadata ?? {};
  const claims: resourcev1.ResourceClaim[] = [];
  for (const entry of pod.spec?.resourceClaims ?? []) {
    const made = pod.status?.resourceClaimStatuses?.find(({ name }) => name === entry.name);
    if (entry.resourceClaimName === undefined && made === undefined)
      return new PodRefusal(`pod "${objectName(pod)}": ResourceClaim not created yet`);
    const name = entry.resourceClaimName ?? made?.resourceClaimName;
    // A template may come to nothing for a pod: then there is nothing to wait for.
    if (name === undefined) continue;
    const claim = devices.claim(namespace, name);
    if (claim === undefined) return new PodRefusal(`resourceclaim.resource.k8s.io "${name}" not found`);
    if (claim.metadata?.deletionTimestamp !== undefined) return new PodRefusal(`resourceclaim "${name}" is being deleted`);
    const isOwn = claim.metadata?.ownerReferences?.some((owner) => owner.controller === true && owner.uid === uid);
    if (entry.resourceClaimName === undefined && isOwn !== true)
      return new PodRefusal(`ResourceClaim ${objectName(claim)} was not created for pod ${objectName(pod)} (pod is not owner)`);
    claims.push(claim);
  }
  return claims;
}

export function problemOf(claim: resourcev1.ResourceClaim, pod: corev1.Pod, devices: DeviceView): string | undefined {
  const { allocation, reservedFor = [] } = claim.status ?? {};
  if (allocation !== undefined)
    return reservedFor.length < consumersMax || reservedFor.some(({ uid }) => uid === pod.metadata?.uid)
      ? undefined
      : "resourceclaim in use";
  if (devices.isPending(claim.metadata?.uid ?? "")) return `resource claim ${objectName(claim)} is in the process of being allocated`;
  for (const request of claim.spec?.devices?.requests ?? []) {
    const wanted = request.exactly === undefined ? (request.firstAvailable ?? []) : [{ ...request.exactly, name: "" }];
    const missing = wanted.find(({ deviceClassName }) => devices.deviceClass(deviceClassName) === undefined);
    const requestName = missing?.name ? `${request.name}/${missing.name}` : request.name;
    if (missing !== undefined) return `request ${requestName}: device class ${missing.deviceClassName} does not exist`;
  }
  return undefined;
}
