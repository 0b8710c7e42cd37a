// A cluster as the scheduler's core wants to see it. Pure.
import { resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import {
  createNodeInfo,
  type DeviceUse,
  explainPlacement,
  type NodeSnapshot,
  type NodeVerdict,
  ownerSelectorOf,
  type PlacedPod,
  placePod,
} from "@lenj/scheduler-framework";
import { classOfResource, defaultPlugins, usesOf } from "@lenj/scheduler-framework/plugins";
import { type ClusterView, deviceResources } from "./view.js";

/** What pods were given that no object tells of. A snapshot follows additions. */
export interface Taken {
  readonly volumes: Set<string>;
  readonly devices: DeviceUse[];
}

export function snapshotOf(view: ClusterView, taken: Taken = { volumes: new Set(), devices: [] }): NodeSnapshot {
  const bound = new Map<string, PlacedPod[]>();
  const nominated = new Map<string, PlacedPod[]>();
  for (const pod of view.list<corev1.Pod>(resources.pods)) {
    const { phase, nominatedNodeName } = pod.status ?? {};
    const [byNode, node] = pod.spec?.nodeName ? [bound, pod.spec.nodeName] : [nominated, nominatedNodeName];
    if (node && phase !== "Succeeded" && phase !== "Failed") byNode.set(node, [...(byNode.get(node) ?? []), placePod(pod)]);
  }
  return {
    nodes: view.list<corev1.Node>(resources.nodes).map((node) => createNodeInfo(node, bound.get(node.metadata?.name ?? "") ?? [])),
    nominated,
    namespaceLabels: (namespace) => view.get(resources.namespaces, undefined, namespace)?.metadata?.labels,
    services: (namespace) => view.list(resources.services, namespace),
    ownerSelector: (pod) => ownerSelectorOf(pod, (resource, namespace, name) => view.get(resource, namespace, name)),
    devices: devicesOf(view, taken),
    volumes: {
      claim: (namespace, name) => view.get(resources.persistentVolumeClaims, namespace, name),
      volume: (name) => view.get(resources.persistentVolumes, undefined, name),
      volumes: () => view.list(resources.persistentVolumes).filter(({ metadata }) => !taken.volumes.has(metadata?.name ?? "")),
      storageClass: (name) => view.get(resources.storageClasses, undefined, name),
      csiNode: (name) => view.get(resources.csiNodes, undefined, name),
      csiDriver: (name) => view.get(resources.csiDrivers, undefined, name),
      capacities: () => view.list(resources.csiStorageCapacities),
    },
  };
}

/** The default profile's filters and scores for a pod of the view, as if it had no node yet. */
export function verdictsNow(pod: corev1.Pod, view: ClusterView): readonly NodeVerdict[] {
  const { nodeName: _, ...spec } = pod.spec ?? { containers: [] };
  const unplaced = { metadata: pod.metadata ?? {}, spec };
  const others = view.with<corev1.Pod>(resources.pods, (other) => (other === pod ? unplaced : other));
  return explainPlacement(unplaced, snapshotOf(others), defaultPlugins).verdicts;
}

function devicesOf(view: ClusterView, taken: Taken): NonNullable<NodeSnapshot["devices"]> {
  const written = view.list<resourcev1.ResourceClaim>(deviceResources.claims).flatMap(({ status }) => usesOf(status?.allocation));
  const uses = (): DeviceUse[] => [...written, ...taken.devices];
  const whole = new Set(written.flatMap(({ device, capacity }) => (capacity === undefined ? [device] : [])));
  return {
    claim: (namespace, name) => view.get(deviceResources.claims, namespace, name),
    deviceClass: (name) => view.get(deviceResources.classes, undefined, name),
    classOfResource: (resource) => classOfResource(resource, view.list(deviceResources.classes)),
    // What a try left behind is gone before anybody can ask.
    extendedClaim: () => undefined,
    slices: () => view.list(deviceResources.slices),
    isInUse: (device) => whole.has(device) || taken.devices.some((use) => use.device === device && use.capacity === undefined),
    uses,
    isPending: () => false,
  };
}
