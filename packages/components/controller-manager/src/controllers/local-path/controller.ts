// The provisioner behind the StorageClass of a kind cluster, in place of local-path-provisioner and its helper pods.
//
// LP1. A directory is there before its volume is, and is gone before the volume goes, unless its Node is gone.
import { selectedNode, storageClassOf } from "@lenj/api/volume-matching";
import { messageOf } from "@lenj/base";
import { resources } from "@lenj/client";
import { defineController, itself, type Plan, watch } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { isToProvision, isToRemove, planCreation, planFolderRemoval, planRefusal, volumeNameOf } from "../local-provisioner/plan.js";
import { LOCAL_PATH_PROVISIONER, placeOf, planLocalVolume } from "./plan.js";

type ObservedClaim = { readonly object: corev1.PersistentVolumeClaim } & (
  | { readonly volume: corev1.PersistentVolume }
  | { readonly problem: string }
);

export function createLocalPathProvisioner(context: ControllerContext): Controller {
  const { informers, localPaths } = context;
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
  const nodes = informers.informer<corev1.Node>(resources.nodes);

  const provisioner = defineController<ObservedClaim>(context, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name: "local_path_claims",
    component: LOCAL_PATH_PROVISIONER,
    resource: resources.persistentVolumeClaims,
    watches: [watch(claims, itself), watch(volumes), watch(classes), watch(nodes)],
    observe: async (name) => {
      const object = claims.lister.getByKey(name);
      const storageClass = object && classes.lister.get(undefined, storageClassOf(object));
      if (object === undefined || storageClass?.provisioner !== LOCAL_PATH_PROVISIONER) return undefined;
      if (!isToProvision(object, storageClass) || volumes.lister.get(undefined, volumeNameOf(object)) !== undefined) return undefined;
      const planned = planLocalVolume(object, storageClass, nodes.lister.getByKey(object.metadata?.annotations?.[selectedNode] ?? ""));
      if ("problem" in planned) return { object, ...planned };
      const problem = await localPaths?.create(planned.place.node, planned.place.name).then(() => undefined, messageOf);
      return problem === undefined ? { object, volume: planned.volume } : { object, problem };
    },
    plan: (observed) =>
      "problem" in observed ? planRefusal(observed.object, observed.problem) : planCreation(observed.object, observed.volume),
  });

  const remover = defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    name: "local_paths",
    component: LOCAL_PATH_PROVISIONER,
    resource: resources.persistentVolumes,
    watches: [watch(volumes, itself), watch(nodes)],
    observe: async (name) => {
      const object = volumes.lister.getByKey(name);
      const place = object !== undefined && isToRemove(object, LOCAL_PATH_PROVISIONER) ? placeOf(object) : undefined;
      if (object === undefined || place === undefined) return undefined;
      if (nodes.lister.getByKey(place.node) === undefined) return { object, problem: undefined };
      return { object, problem: await localPaths?.remove(place.node, place.name).then(() => undefined, messageOf) };
    },
    plan: ({ object, problem }): Plan =>
      problem === undefined
        ? planFolderRemoval({ object })
        : { events: [{ type: "Warning", reason: "VolumeFailedDelete", message: problem }], problem },
  });
  return joinControllers("local-path-provisioner", [provisioner, remover]);
}
