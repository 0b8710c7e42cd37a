// The changes that may requeue a rejected pod, and how a plugin says which of them do. Pure.
// Upstream: pkg/scheduler/framework/events.go, and buildQueueingHintMap in pkg/scheduler/scheduler.go.
import { semanticEqual } from "@lenj/apimachinery";
import { objectName } from "@lenj/client";
import type { corev1, resourcev1, storagev1 } from "@lenj/proto/k8s";
import type { NodeSnapshot } from "./node-snapshot.js";
import { amountOf, podRequests, resourceNames } from "./pod-resources.js";

/**
 * The object of each event. One that is named after a kind is raised when such an object is added or updated.
 * The events of pods are about one that has room on a node, or about the waiting pod itself.
 */
interface EventObjects {
  AssignedPodAdd: corev1.Pod;
  CSIDriver: storagev1.CSIDriver;
  CSINode: storagev1.CSINode;
  CSIStorageCapacity: storagev1.CSIStorageCapacity;
  DeviceClass: resourcev1.DeviceClass;
  NodeAdd: corev1.Node;
  NodeAllocatable: corev1.Node;
  NodeDelete: corev1.Node;
  NodeFeatures: corev1.Node;
  NodeLabel: corev1.Node;
  /** Also when a node is uncordoned. */
  NodeTaint: corev1.Node;
  /** An update of a node or pod that no plugin asks for. An extender may care. */
  Other: corev1.Node | corev1.Pod;
  PersistentVolume: corev1.PersistentVolume;
  PersistentVolumeClaim: corev1.PersistentVolumeClaim;
  PodClaims: corev1.Pod;
  /** Also when a pod finishes, its binding fails or it loses its nomination. */
  PodDelete: corev1.Pod;
  PodLabel: corev1.Pod;
  PodScaleDown: corev1.Pod;
  PodToleration: corev1.Pod;
  ResourceClaim: resourcev1.ResourceClaim;
  ResourceSlice: resourcev1.ResourceSlice;
  StorageClass: storagev1.StorageClass;
  VolumeAttachmentDelete: storagev1.VolumeAttachment;
}

export type ClusterEvent = keyof EventObjects;

/** An object that was added has no `before`, and one that was deleted no `after`. */
export interface Change<T = unknown> {
  readonly before?: T | undefined;
  readonly after?: T | undefined;
  /** Set when capacity was freed on a node. Returns false if the pod still cannot fit there, counting nominated pods. */
  hasRoomFor?(pod: corev1.Pod): boolean;
  /** Pods of a higher priority are not woken: a nomination never kept them from a node. */
  readonly priorityMax?: number | undefined;
}

export type RaiseEvent = <Event extends ClusterEvent>(event: Event, change: Change<EventObjects[Event]>) => void;

/** What a hint may look up. */
export type HintView = Pick<NodeSnapshot, "devices" | "ownerSelector" | "services">;

/** Whether the change requeues the waiting pod: upstream's QueueingHintFn. */
export type Hint<T> = (pod: corev1.Pod, change: Change<T>, view: HintView) => boolean;

export type Hints = { readonly [Event in ClusterEvent]?: Hint<EventObjects[Event]> };

export const always = (): boolean => true;

/** The hint for a change of the waiting pod itself. */
export const isOwnChange: Hint<corev1.Pod> = (pod, { after }) => after !== undefined && objectName(after) === objectName(pod);

export function askHints(hints: Hints, pod: corev1.Pod, event: ClusterEvent, change: Change, view: HintView): boolean {
  const hint = hints[event] as Hint<unknown> | undefined;
  // A plugin that waits for new nodes and says nothing about taints gets every change of them.
  return hint === undefined ? event === "NodeTaint" && hints.NodeAdd !== undefined : hint(pod, change, view);
}

/** What a node's update means for waiting pods; a heartbeat means nothing. */
export function nodeEvents(before: corev1.Node, after: corev1.Node): Extract<ClusterEvent, `Node${string}` | "Other">[] {
  const differs = (read: (node: corev1.Node) => unknown): boolean => !semanticEqual(read(before), read(after));
  const isUncordoned = before.spec?.unschedulable === true && after.spec?.unschedulable !== true;
  const conditionsOf = ({ status }: corev1.Node): object =>
    Object.fromEntries((status?.conditions ?? []).map((one) => [one.type, one.status]));
  return happened({
    NodeAllocatable: differs(({ status }) => status?.allocatable ?? {}),
    NodeLabel: differs(({ metadata }) => metadata?.labels ?? {}),
    NodeTaint: isUncordoned || differs(({ spec }) => spec?.taints),
    NodeFeatures: differs(({ status }) => status?.declaredFeatures),
    Other: differs(conditionsOf) || differs(({ metadata }) => metadata?.annotations ?? {}),
  });
}

export function podEvents(before: corev1.Pod, after: corev1.Pod): Extract<ClusterEvent, `Pod${string}` | "Other">[] {
  const differs = (read: (pod: corev1.Pod) => unknown): boolean => !semanticEqual(read(before), read(after));
  const events = happened({
    PodLabel: differs(({ metadata }) => metadata?.labels ?? {}),
    PodScaleDown: shrunkResources(before, after).length > 0,
    PodToleration: differs(({ spec }) => spec?.tolerations?.length ?? 0),
    PodClaims: differs(({ status }) => [status?.resourceClaimStatuses, status?.extendedResourceClaimStatus]),
  });
  return events.length === 0 ? ["Other"] : events;
}

export function shrunkResources(before: corev1.Pod, after: corev1.Pod): string[] {
  const [old, now] = [podRequests(before).actual, podRequests(after).actual];
  return resourceNames(old).filter((name) => amountOf(now, name) < amountOf(old, name));
}

const happened = <Event extends ClusterEvent>(events: Record<Event, boolean>): Event[] =>
  (Object.keys(events) as Event[]).filter((event) => events[event]);
