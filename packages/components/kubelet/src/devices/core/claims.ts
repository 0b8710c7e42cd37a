// Devices that a pod's ResourceClaims stand for. Pure. Source: pkg/kubelet/cm/dra.
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { formatPod, podUID } from "../../pods/core/identity.js";

/** A device as its driver prepared it. */
export interface PreparedDevice {
  /** Requests of the claim that it is for; none: all. */
  readonly requestNames: readonly string[];
  /** What the container runtime knows it by. */
  readonly cdiDeviceIDs: readonly string[];
}

export interface PodClaim {
  /** The pod's own name for it. */
  readonly name: string;
  /** Undefined: none is needed. */
  readonly claimName: string | undefined;
}

/** No claim can have this name: it is the one that the scheduler made for the pod's extended resources. */
const extendedName = "<extended-resources>";

/** Throws when a claim that is to be made from a template is not known yet. */
export function podClaims({ spec, status }: corev1.Pod): PodClaim[] {
  const extended = status?.extendedResourceClaimStatus;
  const named = (spec?.resourceClaims ?? []).map(({ name = "", resourceClaimName }) => {
    if (resourceClaimName !== undefined) return { name, claimName: resourceClaimName };
    const made = status?.resourceClaimStatuses?.find((claim) => claim.name === name);
    if (made === undefined)
      throw new Error(`pod claim ${JSON.stringify(name)}: ResourceClaim has not been created yet, see the resource claim controller`);
    return { name, claimName: made.resourceClaimName };
  });
  return [...named, ...(extended === undefined ? [] : [{ name: extendedName, claimName: extended.resourceClaimName }])];
}

/** Why the pod cannot have the claim's devices now; undefined: it can. */
export function claimProblem(claim: resourcev1.ResourceClaim, pod: corev1.Pod): string | undefined {
  const { name = "", uid = "" } = claim.metadata ?? {};
  if (claim.status?.allocation === undefined) return `ResourceClaim ${name}: claim is not allocated yet`;
  if (claim.status.reservedFor?.some((user) => user.uid === podUID(pod)) === true) return undefined;
  return `pod ${formatPod(pod)} is not allowed to use ResourceClaim ${name} (${uid})`;
}

/** Drivers that have a device in the claim. */
export function driversOf({ status }: resourcev1.ResourceClaim): string[] {
  return [...new Set((status?.allocation?.devices?.results ?? []).map(({ driver }) => driver))].sort();
}

/** `devices`: by the pod's names for its claims. A request with alternatives counts as the one of which it is a part. */
export function containerDeviceIDs(
  { name: container, resources }: Pick<corev1.Container, "name" | "resources">,
  devices: ReadonlyMap<string, readonly PreparedDevice[]>,
  status?: corev1.PodStatus,
): string[] {
  const extended = (status?.extendedResourceClaimStatus?.requestMappings ?? [])
    .filter(({ containerName }) => containerName === container)
    .map(({ requestName }) => ({ name: extendedName, request: requestName }));
  const ids = [...(resources?.claims ?? []), ...extended].flatMap(({ name = "", request = "" }) =>
    (devices.get(name) ?? [])
      .filter(
        ({ requestNames }) =>
          request === "" || requestNames.length === 0 || requestNames.some((given) => given === request || given.startsWith(`${request}/`)),
      )
      .flatMap(({ cdiDeviceIDs }) => cdiDeviceIDs),
  );
  return [...new Set(ids)];
}
