// When a pod that got no devices is tried again. Source: pkg/scheduler/framework/plugins/dynamicresources/dynamicresources.go.
import { semanticEqual } from "@lenj/apimachinery";
import { always, type Hints, isOwnChange } from "../../core/cluster-events.js";
import { PodRefusal } from "../../core/framework.js";
import { claimsOf } from "./pod-claims.js";

export const deviceHints: Hints = {
  DeviceClass: always,
  NodeAdd: always,
  NodeAllocatable: always,
  NodeLabel: always,
  PodClaims: (pod, change, view) =>
    isOwnChange(pod, change, view) && view.devices !== undefined && !(claimsOf(pod, view.devices) instanceof PodRefusal),
  ResourceClaim: (pod, { before, after }, { devices }) => {
    const claims = devices && claimsOf(pod, devices);
    if (claims === undefined || claims instanceof PodRefusal) return false;
    // The devices of any claim may be the ones that the pod needs.
    if (before?.status?.allocation !== undefined && after?.status?.allocation === undefined) return true;
    if (!claims.some(({ metadata }) => metadata?.uid === after?.metadata?.uid)) return false;
    return before === undefined || !semanticEqual(before.status ?? {}, after?.status ?? {});
  },
  ResourceSlice: always,
};
