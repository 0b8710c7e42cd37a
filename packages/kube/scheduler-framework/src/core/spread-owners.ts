// The workloads whose pods are spread by default. Source: pkg/scheduler/framework/plugins/helper.
import { type GroupVersionResource, resources } from "@lenj/client";
import type { appsv1, corev1, metav1 } from "@lenj/proto/k8s";

export const spreadOwners: Readonly<Record<string, GroupVersionResource>> = {
  "v1 ReplicationController": resources.replicationControllers,
  "apps/v1 ReplicaSet": resources.replicaSets,
  "apps/v1 StatefulSet": resources.statefulSets,
};

export function ownerSelectorOf(
  { metadata }: corev1.Pod,
  get: (resource: GroupVersionResource, namespace: string, name: string) => unknown,
): metav1.LabelSelector | undefined {
  const reference = metadata?.ownerReferences?.find(({ controller }) => controller === true);
  const resource = spreadOwners[`${reference?.apiVersion} ${reference?.kind}`];
  const owner = resource && get(resource, metadata?.namespace ?? "", reference?.name ?? "");
  if (resource !== resources.replicationControllers) return (owner as appsv1.ReplicaSet | undefined)?.spec?.selector;
  return { matchLabels: (owner as corev1.ReplicationController | undefined)?.spec?.selector ?? {} };
}
