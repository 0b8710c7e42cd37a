// What a ResourceClaim counts against a quota. Source: kubernetes pkg/quota/v1/evaluator/core/resource_claims.go.
import { type KubernetesObject, Quantity } from "@lenj/apimachinery";
import { compareStrings } from "@lenj/base";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { deviceRequestsOf } from "../../../resource/v1/requests.js";
import { type Amounts, addAmounts, maxAmounts, nothing } from "../resources/amounts.js";
import { implicitRequestPrefix, isExtendedRequest, podQuota } from "./pod-usage.js";
import type { QuotaRules } from "./rules.js";

export type ListObjects = (resource: { readonly group: string; readonly resource: string }, namespace?: string) => readonly unknown[];

const group = "resource.k8s.io";
const devicesSuffix = ".deviceclass.resource.k8s.io/devices";
const claimCount = "count/resourceclaims.resource.k8s.io";
/** The most devices that one claim can be allocated. A request for all devices of a class counts as that many. */
const devicesPerClaimMax = 32;

export const deviceClaimQuota = (list: ListObjects): QuotaRules<resourcev1.ResourceClaim> => ({
  counts: (name) => name === claimCount || name.endsWith(devicesSuffix) || isExtendedRequest(name),
  isCharged: ({ operation, subresource }) => operation === "CREATE" && subresource === "",
  usage: (claim, nowMs) => {
    const usage = new Map(
      deviceRequestsOf(claim.spec)
        // Only one alternative is allocated, so each class counts with its largest.
        .map(({ exactly, firstAvailable = [] }) =>
          (exactly === undefined ? firstAvailable : [exactly]).map(devicesOf).reduce(maxAmounts, nothing),
        )
        .reduce(addAmounts, new Map([[claimCount, Quantity.of(1)]])),
    );
    // The devices of a class with an extended resource count under its names too, except those that the pod is charged for.
    const pod = podServedBy(claim, list);
    const charged = pod === undefined ? nothing : podQuota.usage(pod, nowMs);
    for (const { metadata, spec } of list({ group, resource: "deviceclasses" }) as resourcev1.DeviceClass[]) {
      const devices = usage.get(metadata?.name + devicesSuffix);
      if (devices === undefined || !spec?.extendedResourceName) continue;
      for (const name of [implicitRequestPrefix + metadata?.name, `requests.${spec.extendedResourceName}`]) {
        const rest = devices.subtract(charged.get(name) ?? Quantity.zero);
        if (rest.compare(Quantity.zero) > 0) usage.set(name, rest);
      }
    }
    return usage;
  },
});

function devicesOf({ deviceClassName, allocationMode, count = 1 }: resourcev1.ExactDeviceRequest): Amounts {
  return new Map([[deviceClassName + devicesSuffix, Quantity.parse(String(allocationMode === "All" ? devicesPerClaimMax : count))]]);
}

const servedUID = ({ metadata }: Pick<KubernetesObject, "metadata">): string | undefined =>
  metadata?.annotations?.["resource.kubernetes.io/extended-resource-claim"] === "true"
    ? metadata.ownerReferences?.find(({ controller }) => controller)?.uid
    : undefined;

/** The pod for whose extended resources the scheduler created the claim. Until the pod's status names one, only the oldest counts. */
function podServedBy(claim: resourcev1.ResourceClaim, list: ListObjects): corev1.Pod | undefined {
  const uid = servedUID(claim);
  if (uid === undefined) return undefined;
  const { namespace, name } = claim.metadata ?? {};
  const pod = (list({ group: "", resource: "pods" }, namespace) as corev1.Pod[]).find(({ metadata }) => metadata?.uid === uid);
  const owned = (list({ group, resource: "resourceclaims" }, namespace) as resourcev1.ResourceClaim[]).filter(
    (other) => servedUID(other) === uid,
  );
  const ageOf = ({ metadata }: resourcev1.ResourceClaim): string => `${metadata?.creationTimestamp} ${metadata?.name}`;
  const [oldest = claim] = owned.sort((left, right) => compareStrings(ageOf(left), ageOf(right)));
  return (pod?.status?.extendedResourceClaimStatus?.resourceClaimName ?? oldest.metadata?.name) === name ? pod : undefined;
}
