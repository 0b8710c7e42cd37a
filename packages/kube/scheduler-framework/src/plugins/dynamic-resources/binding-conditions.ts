// Devices that have to be made ready for a node before a pod is bound to it: their drivers say so in the claim. Pure.
// Source: pkg/scheduler/framework/plugins/dynamicresources isClaimReadyForBinding.
import type { metav1, resourcev1 } from "@lenj/proto/k8s";

export function awaitsConditions(allocation: resourcev1.AllocationResult | undefined): boolean {
  return allocation?.devices?.results?.some(({ bindingConditions = [] }) => bindingConditions.length > 0) === true;
}

/** Throws when a driver gave up. */
export function isReadyToBind(claim: resourcev1.ResourceClaim | undefined): boolean {
  const failed = claim && failedCondition(claim);
  if (failed !== undefined)
    throw new Error(
      `device binding failed: claim=${claim?.metadata?.name}, reason=${failed.reason}, message=${JSON.stringify(failed.message)}`,
    );
  const { allocation } = claim?.status ?? {};
  return (
    allocation !== undefined &&
    (allocation.devices?.results ?? []).every(({ bindingConditions = [], ...device }) =>
      bindingConditions.every((type) => conditionsOf(claim, device).some((one) => one.type === type && one.status === "True")),
    )
  );
}

/** The claim has to get other devices: a driver gave up, or was not ready for a claim that it got before `sinceMs`. */
export function hasFailedToBind(claim: resourcev1.ResourceClaim, sinceMs: number): boolean {
  const allocatedMs = Date.parse(claim.status?.allocation?.allocationTimestamp ?? "");
  return failedCondition(claim) !== undefined || (allocatedMs < sinceMs && !isReadyToBind(claim));
}

function failedCondition(claim: resourcev1.ResourceClaim): metav1.Condition | undefined {
  const results = claim.status?.allocation?.devices?.results ?? [];
  return results
    .flatMap(({ bindingFailureConditions = [], ...device }) =>
      conditionsOf(claim, device).filter(({ type, status }) => status === "True" && bindingFailureConditions.includes(type)),
    )
    .at(0);
}

function conditionsOf(
  claim: resourcev1.ResourceClaim | undefined,
  { driver, pool, device, shareID }: Pick<resourcev1.DeviceRequestAllocationResult, "driver" | "pool" | "device" | "shareID">,
): readonly metav1.Condition[] {
  const status = claim?.status?.devices?.find(
    (one) => one.driver === driver && one.pool === pool && one.device === device && one.shareID === shareID,
  );
  return status?.conditions ?? [];
}
