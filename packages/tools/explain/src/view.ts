// A cluster as it was at one moment, for questions about causes. Pure.

import { compareStrings } from "@lenj/base";
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import { qualifiedResource, resources } from "@lenj/client";
import type { LabStatus } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";

const deviceResource = (resource: string): GroupVersionResource => ({ group: "resource.k8s.io", version: "v1", resource });
export const deviceResources = {
  claims: deviceResource("resourceclaims"),
  classes: deviceResource("deviceclasses"),
  slices: deviceResource("resourceslices"),
};

/** What is read for an answer. */
export const viewed: readonly GroupVersionResource[] = [
  resources.pods,
  resources.nodes,
  resources.namespaces,
  resources.events,
  resources.deployments,
  resources.replicaSets,
  resources.statefulSets,
  resources.daemonSets,
  resources.jobs,
  resources.cronJobs,
  resources.services,
  resources.endpointSlices,
  resources.ingresses,
  resources.ingressClasses,
  resources.networkPolicies,
  resources.horizontalPodAutoscalers,
  resources.persistentVolumeClaims,
  resources.persistentVolumes,
  resources.storageClasses,
  resources.csiNodes,
  resources.csiDrivers,
  resources.csiStorageCapacities,
  resources.podDisruptionBudgets,
  ...Object.values(deviceResources),
];

export class ClusterView {
  /** `lab` is absent for a cluster that is only files. */
  constructor(
    readonly objects: ReadonlyMap<string, readonly KubeObject[]>,
    readonly lab?: LabStatus,
  ) {}

  list<T extends KubeObject>(resource: GroupVersionResource, namespace?: string): readonly T[] {
    const all = (this.objects.get(qualifiedResource(resource)) ?? []) as readonly T[];
    return namespace === undefined ? all : all.filter(({ metadata }) => metadata?.namespace === namespace);
  }

  get<T extends KubeObject>(resource: GroupVersionResource, namespace: string | undefined, name: string): T | undefined {
    return this.list<T>(resource, namespace).find(({ metadata }) => metadata?.name === name);
  }

  /** The same cluster with other objects of one kind. */
  with<T extends KubeObject>(resource: GroupVersionResource, change: (object: T) => T): ClusterView {
    return new ClusterView(new Map(this.objects).set(qualifiedResource(resource), this.list<T>(resource).map(change)), this.lab);
  }

  /** The same cluster with more objects of one kind. */
  adding(resource: GroupVersionResource, more: readonly KubeObject[]): ClusterView {
    return new ClusterView(new Map(this.objects).set(qualifiedResource(resource), [...this.list(resource), ...more]), this.lab);
  }

  /** Controlled by the object. */
  ownedBy<T extends KubeObject>(resource: GroupVersionResource, owner: KubeObject): readonly T[] {
    return this.list<T>(resource, owner.metadata?.namespace).filter(({ metadata }) =>
      metadata?.ownerReferences?.some(({ uid, controller }) => controller === true && uid === owner.metadata?.uid),
    );
  }

  /** Warnings about the object, the last first. */
  warnings(about: KubeObject): readonly corev1.Event[] {
    const timeOf = ({ series, lastTimestamp, eventTime, metadata }: corev1.Event): string =>
      series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? "";
    // A kubelet gives its node's name as the UID.
    const isAbout = ({ uid, kind }: corev1.ObjectReference = {}): boolean =>
      uid === about.metadata?.uid || (kind === "Node" && about.metadata?.namespace === undefined && uid === about.metadata?.name);
    return [...this.list<corev1.Event>(resources.events)]
      .filter(({ involvedObject, type }) => type === "Warning" && isAbout(involvedObject))
      .sort((a, b) => compareStrings(timeOf(b), timeOf(a)));
  }
}
