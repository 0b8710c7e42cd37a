// What a cluster would do to new pods and claims before its scheduler sees them. Pure.
import { findVolume } from "@lenj/api/volume-matching";
import { type KubeObject, objectName, resources } from "@lenj/client";
import type { corev1, schedulingv1, storagev1 } from "@lenj/proto/k8s";
import type { ClusterView } from "./view.js";

/** Every cluster has them, whether the snapshot does or not. */
const systemPriorities: Readonly<Record<string, number>> = {
  "system-cluster-critical": 2_000_000_000,
  "system-node-critical": 2_000_001_000,
};

/** From a manifest: what a cluster printed has a uid. */
const isNew = ({ metadata }: KubeObject): boolean => metadata?.uid === undefined;

/** Priorities from their classes, and the default StorageClass. Throws an Error for a pod that the api-server would refuse for its class. */
export function admitted(view: ClusterView): ClusterView {
  const byDefault = view
    .list<storagev1.StorageClass>(resources.storageClasses)
    .find(({ metadata }) => metadata?.annotations?.["storageclass.kubernetes.io/is-default-class"] === "true")?.metadata?.name;
  const classed = view.with<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, (claim) =>
    isNew(claim) && byDefault !== undefined ? { ...claim, spec: { storageClassName: byDefault, ...claim.spec } } : claim,
  );
  return classed.with<corev1.Pod>(resources.pods, (pod) => {
    if (!isNew(pod) || pod.spec === undefined) return pod;
    const volumes = (pod.spec.volumes ?? []).filter((volume) => !isMadeAhead(volume, pod, classed));
    return { ...pod, spec: { ...priorityFields(pod, view), ...pod.spec, volumes } };
  });
}

function priorityFields(pod: corev1.Pod, view: ClusterView): Pick<corev1.PodSpec, "priority" | "preemptionPolicy"> {
  const { priorityClassName: name, priority } = pod.spec ?? {};
  if (priority !== undefined) return {};
  const found = view
    .list<schedulingv1.PriorityClass>(resources.priorityClasses)
    .find(({ metadata, globalDefault }) => (name ? metadata?.name === name : globalDefault === true));
  const value = found === undefined ? (name ? systemPriorities[name] : 0) : (found.value ?? 0);
  if (value === undefined)
    throw new Error(
      `Cannot place pod ${objectName(pod)}: no file has its PriorityClass ${name}; kubectl get priorityclasses -o yaml prints it`,
    );
  return { priority: value, preemptionPolicy: found?.preemptionPolicy ?? "PreemptLowerPriority" };
}

/** A new claim that gets its volume without waiting for a pod says nothing of the node: nobody knows yet where that volume will be. */
function isMadeAhead({ persistentVolumeClaim }: corev1.Volume, { metadata }: corev1.Pod, view: ClusterView): boolean {
  const name = persistentVolumeClaim?.claimName;
  const claim =
    name === undefined ? undefined : view.get<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, metadata?.namespace, name);
  if (claim === undefined || !isNew(claim) || claim.status?.phase === "Bound") return false;
  const classes = view.list<storagev1.StorageClass>(resources.storageClasses);
  const own = classes.find((candidate) => candidate.metadata?.name === claim.spec?.storageClassName);
  if (own !== undefined) return own.volumeBindingMode !== "WaitForFirstConsumer";
  // A snapshot without classes does not say that the cluster has none.
  return classes.length === 0 || findVolume(claim, view.list(resources.persistentVolumes)) !== undefined;
}
