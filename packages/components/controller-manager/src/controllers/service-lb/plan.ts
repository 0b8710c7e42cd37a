// Decides what becomes of a Service's load balancer: an address in its status, guarded by a finalizer.
//
// SL1. The finalizer is there before the address, and goes after it.
// SL2. Beside another load balancer, a Service keeps neither. They go in one write, which cannot remove an address of the other's.
// Source: staging/cloud-provider/controllers/service.
import { resources } from "@lenj/client";
import type { Action, Plan, PlannedEvent } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";

export const CLEANUP_FINALIZER = "service.kubernetes.io/load-balancer-cleanup";
/** Cloud providers use the same finalizer. Its manager tells whose it is. */
const fieldManager = "lenj-load-balancer";

export interface ObservedBalancer {
  readonly object: corev1.Service;
  /** What the Service may have; undefined: nothing is free, or not the address or family that it asks for. */
  readonly address: string | undefined;
}

export interface ObservedBesideOther {
  readonly object: corev1.Service;
  /** What shows the other load balancer. Undefined: only this Service has an address from elsewhere, and no longer wants it. */
  readonly other: string | undefined;
  readonly hasOwnAddress: boolean;
}

export const wantsBalancer = ({ metadata, spec }: corev1.Service): boolean =>
  spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined && metadata?.deletionTimestamp === undefined;

export const hasIPv4 = ({ spec }: corev1.Service): boolean => spec?.ipFamilies?.includes("IPv4") !== false;

export const isGuarded = ({ metadata }: corev1.Service): boolean => metadata?.finalizers?.includes(CLEANUP_FINALIZER) === true;

/** `service` must have its managed fields. */
const hasOwnFinalizer = ({ metadata }: corev1.Service): boolean =>
  metadata?.managedFields?.some(
    ({ manager, fieldsV1 }) => manager === fieldManager && JSON.stringify(fieldsV1).includes(CLEANUP_FINALIZER),
  ) === true;

const say = (reason: string, message: string): PlannedEvent => ({ type: "Normal", reason, message });

export function planBalancer({ object, address }: ObservedBalancer): Plan {
  const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  const { ingress = [] } = object.status?.loadBalancer ?? {};
  if (wantsBalancer(object)) {
    // The answer to this write leads back here, for the address.
    if (!isGuarded(object))
      return { actions: [guard(object, [...finalizers, CLEANUP_FINALIZER], "its address must be released on deletion")] };
    if (address === undefined || !hasIPv4(object)) {
      const { loadBalancerIP = "" } = object.spec ?? {};
      const shortage =
        loadBalancerIP === "" ? "no address is free" : `address ${loadBalancerIP} is in use, or outside the load balancer range`;
      const problem = hasIPv4(object) ? shortage : "this load balancer has only IPv4 addresses, and spec.ipFamilies lacks IPv4";
      const message = `Error syncing load balancer: failed to ensure load balancer: ${problem}`;
      return { problem, events: [{ type: "Warning", reason: "SyncLoadBalancerFailed", message }] };
    }
    if (ingress[0]?.ip === address) return {};
    return {
      events: [say("EnsuringLoadBalancer", "Ensuring load balancer")],
      status: () => ({ ...object.status, loadBalancer: { ingress: [{ ip: address, ipMode: "VIP" }] } }),
      outcomeEvents: [say("EnsuredLoadBalancer", "Ensured load balancer")],
    };
  }
  if (!isGuarded(object)) return {};
  if (ingress.length > 0 && deletionTimestamp === undefined) return { status: () => ({ ...object.status, loadBalancer: {} }) };
  return {
    events: [say("DeletingLoadBalancer", "Deleting load balancer")],
    actions: [release(object, "its load balancer is gone")],
    outcomeEvents: [say("DeletedLoadBalancer", "Deleted load balancer")],
  };
}

/** SL2 */
export function planBesideOther({ object, other, hasOwnAddress }: ObservedBesideOther): Plan {
  const isMarked = hasOwnAddress || hasOwnFinalizer(object);
  const isWaiting = (object.status?.loadBalancer?.ingress ?? []).length === 0;
  const isNews = other !== undefined && wantsBalancer(object) && (isMarked || isWaiting);
  const status = hasOwnAddress ? { loadBalancer: { ingress: null } } : undefined;
  return {
    actions: isMarked ? [release(object, "another load balancer serves it", status)] : [],
    outcomeEvents: isNews ? [say("LeftToOtherLoadBalancer", `Lenj leaves this Service to another load balancer: ${other}`)] : [],
  };
}

function release(object: corev1.Service, because: string, status?: object): Action {
  const others = object.metadata?.finalizers?.filter((name) => name !== CLEANUP_FINALIZER) ?? [];
  return guard(object, others, because, status);
}

function guard(object: corev1.Service, finalizers: readonly string[], because: string, status?: object): Action {
  // By way of the status, which is all that the role of this controller may write.
  const body = { metadata: { resourceVersion: object.metadata?.resourceVersion, finalizers }, ...(status && { status }) };
  return { verb: "patch", type: "merge", fieldManager, resource: resources.services, subresource: "status", object, body, because };
}
