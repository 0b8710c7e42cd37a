// Device taint eviction: deletes pods whose devices got a NoExecute taint that their claims do not tolerate, or no longer.
// Source: pkg/controller/devicetainteviction.

import { resources } from "@lenj/client";
import { isPodFinished } from "@lenj/client/object-state";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { parseTime } from "../../core/time.js";
import { evictionActions } from "../taint-eviction/plan.js";

const group = { group: "resource.k8s.io", version: "v1" };
const BY_POOL = "pool";

export interface DeviceInUse {
  readonly tolerations: readonly resourcev1.DeviceToleration[];
  readonly taints: readonly resourcev1.DeviceTaint[];
}

export interface ObservedDevicePod {
  readonly object: corev1.Pod;
  readonly devices: readonly DeviceInUse[];
  /** An earlier reconcile has set a time for its eviction. */
  readonly isWaiting: boolean;
  readonly nowMs: number;
}

export function planDeviceEviction({ object: pod, devices, isWaiting, nowMs }: ObservedDevicePod): Plan {
  const dueMs = Math.min(...devices.flatMap(({ taints, tolerations }) => taints.map((taint) => endOf(taint, tolerations, nowMs))));
  if (dueMs === Number.POSITIVE_INFINITY)
    return isWaiting ? { events: [{ type: "Normal", reason: "DeviceTaintManagerEviction", message: "Cancelling deletion" }] } : {};
  if (dueMs > nowMs) return { requeueAfterMs: dueMs - nowMs };
  const because = "a device of its ResourceClaims has a taint that is not tolerated";
  const cause = { reason: "DeletionByDeviceTaintManager", message: "Device Taint manager: deleting due to NoExecute taint" };
  return {
    actions: evictionActions(pod, because, cause, nowMs),
    events: [{ type: "Normal", reason: "DeviceTaintManagerEviction", message: "Marking for deletion" }],
  };
}

/** When a taint ends the pods that use the device; never, where it is tolerated for good. */
function endOf(taint: resourcev1.DeviceTaint, tolerations: readonly resourcev1.DeviceToleration[], nowMs: number): number {
  if (taint.effect !== "NoExecute") return Number.POSITIVE_INFINITY;
  const fitting = tolerations.filter(
    ({ key, operator, value, effect }) =>
      effect === "NoExecute" && (!key || key === taint.key) && (operator === "Exists" || (value ?? "") === (taint.value ?? "")),
  );
  if (fitting.some(({ tolerationSeconds }) => tolerationSeconds === undefined)) return Number.POSITIVE_INFINITY;
  const seconds = fitting.map(({ tolerationSeconds = 0 }) => Math.max(0, tolerationSeconds));
  return (parseTime(taint.timeAdded) ?? nowMs) + (seconds.length === 0 ? 0 : Math.min(...seconds)) * 1_000;
}

export function createDeviceTaintEvictionController(context: ControllerContext): Controller {
  const pods = context.informers.informer<corev1.Pod>(resources.pods);
  const claims = context.informers.informer<resourcev1.ResourceClaim>({ ...group, resource: "resourceclaims" });
  const slices = context.informers.informer<resourcev1.ResourceSlice>({ ...group, resource: "resourceslices" });
  slices.addIndex(BY_POOL, ({ spec }) => [`${spec.driver}/${spec.pool.name}`]);
  const resultsOf = ({ status }: resourcev1.ResourceClaim): readonly resourcev1.DeviceRequestAllocationResult[] =>
    status?.allocation?.devices?.results ?? [];
  const usersOf = ({ metadata, status }: resourcev1.ResourceClaim): string[] =>
    (status?.reservedFor ?? []).flatMap(({ resource, name }) => (resource === "pods" ? [`${metadata?.namespace}/${name}`] : []));
  const taintsOf = ({ driver, pool, device }: resourcev1.DeviceRequestAllocationResult): readonly resourcev1.DeviceTaint[] => {
    const all = slices.lister.byIndex(BY_POOL, `${driver}/${pool}`);
    const newest = Math.max(...all.map(({ spec }) => spec.pool.generation));
    return all
      .filter(({ spec }) => spec.pool.generation === newest)
      .flatMap(({ spec }) => spec.devices ?? [])
      .filter(({ name }) => name === device)
      .flatMap(({ taints }) => taints ?? []);
  };
  const waiting = new Set<string | undefined>();
  pods.addHandler({ onDelete: ({ metadata }) => waiting.delete(metadata?.uid) });
  return defineController(context, {
    apiVersion: "v1",
    kind: "Pod",
    name: "device_taint_eviction",
    component: "device-taint-eviction-controller",
    resource: resources.pods,
    workers: 8,
    watches: [
      watch(pods, (pod) => ((pod.spec?.resourceClaims ?? []).length > 0 ? itself(pod) : [])),
      watch(claims, usersOf),
      watch(slices, ({ spec }) =>
        claims.lister
          .list()
          .filter((claim) => resultsOf(claim).some(({ driver, pool }) => driver === spec.driver && pool === spec.pool.name))
          .flatMap(usersOf),
      ),
    ],
    observe: (name) => {
      const object = pods.lister.getByKey(name);
      if (object === undefined || object.metadata?.deletionTimestamp !== undefined || !object.spec?.nodeName || isPodFinished(object))
        return undefined;
      const { uid, namespace } = object.metadata ?? {};
      const devices = (object.spec.resourceClaims ?? []).flatMap((entry) => {
        const made = object.status?.resourceClaimStatuses?.find((one) => one.name === entry.name)?.resourceClaimName;
        const claim = claims.lister.get(namespace, entry.resourceClaimName ?? made ?? "");
        if (claim?.status?.reservedFor?.some((user) => user.uid === uid) !== true) return [];
        return resultsOf(claim).map((result) => ({ tolerations: result.tolerations ?? [], taints: taintsOf(result) }));
      });
      return { object, devices, isWaiting: waiting.has(uid), nowMs: context.clock.wallMs() };
    },
    plan: planDeviceEviction,
    onReconciled: ({ object }, { plan }) => waiting[plan.requeueAfterMs === undefined ? "delete" : "add"](object.metadata?.uid),
  });
}
