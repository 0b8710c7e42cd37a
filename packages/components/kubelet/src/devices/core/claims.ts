// Devices that a pod's ResourceClaims stand for. Pure. Source: pkg/kubelet/cm/dra.
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { podNamespace, podUID } from "../../pods/core/identity.js";

/** A device as its driver prepared it. */
export interface PreparedDevice {
  /** "driver/pool/device". */
  readonly id: string;
  /** Requests of the claim that it is for; none: all. */
  readonly requestNames: readonly string[];
  /** What the container runtime knows it by. */
  readonly cdiDeviceIDs: readonly string[];
}

export interface PodClaim {
  /** The pod's own name for it. */
  readonly name: string;
  /** Undefined: none is needed, or it is missing. */
  readonly claimName: string | undefined;
  /** It is made from a template, so the pod must own it. */
  readonly isGenerated?: boolean;
  readonly isMissing?: boolean;
}

/** No claim can have this name: it is the one that the scheduler made for the pod's extended resources. */
const extendedName = "<extended-resources>";

export function podClaims({ spec, status }: corev1.Pod): PodClaim[] {
  const extended = status?.extendedResourceClaimStatus;
  const named = (spec?.resourceClaims ?? []).map(({ name = "", resourceClaimName }) => {
    if (resourceClaimName !== undefined) return { name, claimName: resourceClaimName };
    const made = status?.resourceClaimStatuses?.find((claim) => claim.name === name);
    return { name, claimName: made?.resourceClaimName, isGenerated: true, isMissing: made === undefined };
  });
  return [...named, ...(extended === undefined ? [] : [{ name: extendedName, claimName: extended.resourceClaimName }])];
}

/** Why the pod cannot have the claim's devices now; undefined: it can. */
export function claimProblem(claim: resourcev1.ResourceClaim, pod: corev1.Pod, isGenerated = false): string | undefined {
  const { name = "", uid = "", ownerReferences = [] } = claim.metadata ?? {};
  const [namespace, podName] = [podNamespace(pod), pod.metadata?.name];
  if (isGenerated && !ownerReferences.some((owner) => owner.controller === true && owner.uid === podUID(pod)))
    return `ResourceClaim ${namespace}/${name} was not created for Pod ${namespace}/${podName} (Pod is not owner)`;
  if (claim.status?.reservedFor?.some((user) => user.uid === podUID(pod)) !== true)
    return `pod ${podName} (${podUID(pod)}) is not allowed to use ResourceClaim ${name} (${uid})`;
  return claim.status.allocation === undefined ? `ResourceClaim ${name}: not allocated` : undefined;
}

/** Drivers that have a device in the claim. */
export function driversOf({ status }: resourcev1.ResourceClaim): string[] {
  return [...new Set((status?.allocation?.devices?.results ?? []).map(({ driver }) => driver))].sort();
}

/** The container's extended resources that a claim provides, as references to that claim. */
export function extendedClaims(container: string, status: corev1.PodStatus | undefined): (corev1.ResourceClaim & { resource: string })[] {
  return (status?.extendedResourceClaimStatus?.requestMappings ?? [])
    .filter(({ containerName }) => containerName === container)
    .map(({ requestName, resourceName }) => ({ name: extendedName, request: requestName, resource: resourceName }));
}

/** A request with alternatives counts as the one of which it is a part. */
export function devicesFor(devices: readonly PreparedDevice[], request = ""): PreparedDevice[] {
  return devices.filter(
    ({ requestNames }) =>
      request === "" || requestNames.length === 0 || requestNames.some((given) => given === request || given.startsWith(`${request}/`)),
  );
}
