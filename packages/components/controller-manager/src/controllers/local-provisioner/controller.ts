// The provisioner behind the StorageClass of a lab: volumes are folders that all nodes see, so that pods find their data on any node.
//
// VF1. A folder is there before its volume is, and is gone before the volume goes: none is forgotten.
import { FOLDER_PROVISIONER, storageClassOf } from "@lenj/api/volume-matching";
import { resources } from "@lenj/client";
import { defineController, itself, watch } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { type Controller, type ControllerContext, joinControllers } from "../../controller-context.js";
import { findSource } from "./data-source.js";
import { findRefusal, isToProvision, isToRemove, planFolderClaim, planFolderRemoval, volumeNameOf } from "./plan.js";

export function createVolumeFolderProvisioner(context: ControllerContext): Controller {
  const { informers, volumeFolders } = context;
  const claims = informers.informer<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims);
  const volumes = informers.informer<corev1.PersistentVolume>(resources.persistentVolumes);
  const classes = informers.informer<storagev1.StorageClass>(resources.storageClasses);
  const component = `${FOLDER_PROVISIONER}-provisioner`;

  const provisioner = defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    name: "volume_folder_claims",
    component,
    resource: resources.persistentVolumeClaims,
    watches: [watch(claims, itself), watch(volumes), watch(classes)],
    observe: async (name, signal) => {
      const object = claims.lister.getByKey(name);
      const storageClass = object && classes.lister.get(undefined, storageClassOf(object));
      if (object === undefined || storageClass?.provisioner !== FOLDER_PROVISIONER) return undefined;
      const volume = volumes.lister.get(undefined, object.spec?.volumeName || volumeNameOf(object));
      const isNeeded = volume === undefined && isToProvision(object, storageClass);
      if (!object.spec?.volumeName && !isNeeded) return undefined;
      if (!isNeeded || findRefusal(object, storageClass) !== undefined) return { object, storageClass, volume, path: "" };
      const made = volumeNameOf(object);
      const source = await findSource(object, { client: context.client, claims, volumes, signal });
      if (source === undefined) return { object, storageClass, volume, path: (await volumeFolders?.create(made)) ?? "" };
      if ("problem" in source) return { object, storageClass, volume, path: "", problem: source.problem };
      const path = (await volumeFolders?.copy(source.folder, made)) ?? "";
      return { object, storageClass, volume, path, hasDisk: volumeFolders?.hasDisk?.(made) === true };
    },
    plan: planFolderClaim,
  });

  const remover = defineController(context, {
    apiVersion: "v1",
    kind: "PersistentVolume",
    name: "volume_folders",
    component,
    resource: resources.persistentVolumes,
    watches: [watch(volumes, itself)],
    observe: async (name) => {
      const object = volumes.lister.getByKey(name);
      if (object === undefined || !isToRemove(object, FOLDER_PROVISIONER)) return undefined;
      await volumeFolders?.remove(name);
      return { object };
    },
    plan: planFolderRemoval,
  });
  return joinControllers("volume-folder-provisioner", [provisioner, remover]);
}
