// Keeps claims that pods use, volumes that claims use, and classes of either from vanishing under them.
// Source: pkg/controller/volume/pvcprotection, pvprotection, vacprotection.
import { claimNamesOf, ownerProblem } from "@lenj/api/volume-matching";
import { type GroupVersionResource, type KubeObject, objectName, resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1 } from "@lenj/proto/k8s";
import type { Controller, ControllerContext } from "../../controller-context.js";
import { changed } from "../../core/changed.js";

export interface Protected {
  readonly object: KubeObject;
  readonly resource: GroupVersionResource;
  readonly finalizer: string;
  readonly isUsed: boolean;
}

export function planProtection({ object, resource, finalizer, isUsed }: Protected): Plan {
  const { deletionTimestamp, finalizers = [] } = object.metadata ?? {};
  const isLeaving = deletionTimestamp !== undefined;
  if (finalizers.includes(finalizer) !== isLeaving || (isLeaving && isUsed)) return {};
  const next = isLeaving ? finalizers.filter((name) => name !== finalizer) : [...finalizers, finalizer];
  const because = isLeaving ? "it is no longer in use" : "it must not be deleted while it is in use";
  return { actions: [{ verb: "update", resource, object: changed(object, { metadata: { finalizers: next } }), because }] };
}

/** Its containers have ended; only finalizers keep the object. */
const isShutDown = ({ metadata }: corev1.Pod): boolean =>
  metadata?.deletionTimestamp !== undefined && metadata.deletionGracePeriodSeconds === 0;

/** Whether a pod of the claim's namespace keeps the claim from going. */
export function holdsClaim(pod: corev1.Pod, claim: corev1.PersistentVolumeClaim): boolean {
  // A pod without a node will not be started with a claim that is on its way out.
  if (!pod.spec?.nodeName) return false;
  return claimNamesOf(pod).some(
    ({ claim: name, isEphemeral }) =>
      name === claim.metadata?.name &&
      // A pod that is deleted in the foreground waits for the claims it owns, so they must not wait for it.
      (!isEphemeral || (!isShutDown(pod) && ownerProblem(claim, pod) === undefined)),
  );
}

export function createClaimProtectionController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const pods = informers.informer<corev1.Pod>(resources.pods);
  const usedBy = (pod: corev1.Pod): string[] =>
    claimNamesOf(pod).map(({ claim }) => objectName({ metadata: { namespace: pod.metadata?.namespace, name: claim } }));
  return defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name: "pvcprotection",
    component: "pvc-protection-controller",
    resource: resources.persistentVolumeClaims,
    watches: [watch(claims, itself), watch(pods, usedBy, { predicate: (_, after) => after === undefined || isShutDown(after) })],
    observe: async (name, signal) => {
      const object = claims.lister.getByKey(name);
      if (object === undefined) return undefined;
      const { namespace = "", deletionTimestamp } = object.metadata ?? {};
      const isUsed =
        deletionTimestamp !== undefined &&
        (pods.lister.list(namespace).some((pod) => holdsClaim(pod, object)) ||
          // The cache may lack a young pod.
          (await client.list<corev1.Pod>(resources.pods, { namespace, signal })).items.some((pod) => holdsClaim(pod, object)));
      return { object, resource: resources.persistentVolumeClaims, finalizer: "kubernetes.io/pvc-protection", isUsed };
    },
    plan: planProtection,
  });
}

export function createVolumeProtectionController(context: ControllerContext): Controller {
  const volumes = context.informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  return defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    name: "pvprotection",
    component: "pv-protection-controller",
    resource: resources.persistentVolumes,
    watches: [watch(volumes, itself)],
    observe: (name) => {
      const object = volumes.lister.getByKey(name);
      if (object === undefined) return undefined;
      const isUsed = object.status?.phase === "Bound";
      return { object, resource: resources.persistentVolumes, finalizer: "kubernetes.io/pv-protection", isUsed };
    },
    plan: planProtection,
  });
}

export function createAttributesClassProtectionController(context: ControllerContext): Controller {
  const { informers } = context;
  const resource: GroupVersionResource = { group: "storage.k8s.io", version: "v1", resource: "volumeattributesclasses" };
  const classes = informers.informer<KubeObject>(resource);
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const named = (...names: readonly (string | undefined)[]): string[] =>
    names.filter((name) => name !== undefined && name !== "") as string[];
  const ofClaim = ({ spec, status }: corev1.PersistentVolumeClaim): string[] =>
    named(
      ...[spec?.volumeAttributesClassName, status?.currentVolumeAttributesClassName],
      status?.modifyVolumeStatus?.targetVolumeAttributesClassName,
    );
  const ofVolume = ({ spec }: corev1.PersistentVolume): string[] => named(spec?.volumeAttributesClassName);
  return defineController(context, {
    apiVersion: "storage.k8s.io/v1",
    kind: "VolumeAttributesClass",
    name: "vacprotection",
    component: "volumeattributesclass-protection-controller",
    resource,
    watches: [watch(classes, itself), watch(claims, ofClaim), watch(volumes, ofVolume)],
    observe: (name) => {
      const object = classes.lister.getByKey(name);
      if (object === undefined) return undefined;
      const isUsed =
        object.metadata?.deletionTimestamp !== undefined &&
        (claims.lister.list().some((claim) => ofClaim(claim).includes(name)) ||
          volumes.lister.list().some((volume) => ofVolume(volume).includes(name)));
      return { object, resource, finalizer: "kubernetes.io/vac-protection", isUsed };
    },
    plan: planProtection,
  });
}
