// When a pod that found no room is tried again. Source: pkg/scheduler/framework/plugins/noderesources/fit.go.
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { always, type Hint, type Hints, isOwnChange, shrunkResources } from "../../core/cluster-events.js";
import { createNodeInfo } from "../../core/node-snapshot.js";
import { amountOf, podRequests, resourceNames } from "../../core/pod-resources.js";
import { classPrefix } from "../dynamic-resources/extended-resources.js";

/** The pod must fit on the node when it is empty. As upstream, that includes resources which the filter is told to ignore. */
const onNode: Hint<corev1.Node> = (pod, { before, after = {} }, { devices }) => {
  const wanted = podRequests(pod).actual;
  const names = resourceNames(wanted);
  const now = createNodeInfo(after, []);
  const offered = (name: string): number => amountOf(now.allocatable, name);
  const isDevice = (name: string): boolean => offered(name) === 0 && devices?.classOfResource(name) !== undefined;
  if (now.allocatablePods < 1 || names.some((name) => amountOf(wanted, name) > offered(name) && !isDevice(name))) return false;
  if (before === undefined) return true;
  const old = createNodeInfo(before, []);
  return (
    now.allocatablePods > old.allocatablePods || names.some((name) => offered(name) > amountOf(old.allocatable, name) || isDevice(name))
  );
};

const onDeviceClass: Hint<resourcev1.DeviceClass> = (pod, { before, after }) => {
  const { scalars } = podRequests(pod).actual;
  const resource = after?.spec?.extendedResourceName ?? "";
  if (before === undefined) return scalars.has(resource) || scalars.has(`${classPrefix}${after?.metadata?.name}`);
  return resource !== before.spec?.extendedResourceName && scalars.has(resource);
};

export const fitHints: Hints = {
  DeviceClass: onDeviceClass,
  NodeAdd: onNode,
  NodeAllocatable: onNode,
  PodDelete: always,
  PodScaleDown: (pod, change, view) =>
    isOwnChange(pod, change, view) ||
    shrunkResources(change.before ?? {}, change.after ?? {}).some((name) => amountOf(podRequests(pod).actual, name) > 0),
};
