// Volumes that are folders which every node sees: made for claims, grown as claims grow, deleted with them. Pure.
// It does what external provisioners do, by the same annotations and events. Source: sig-storage-lib-external-provisioner.
import {
  FOLDER_PROVISIONER,
  limitCapacity,
  provisionedBy,
  selectedNode,
  storageClassOf,
  storageProvisioner,
  volatileVolume,
} from "@lenj/api/volume-matching";
import { Quantity } from "@lenj/apimachinery";
import { resources } from "@lenj/client";
import type { Plan } from "@lenj/controller-runtime";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import { changed } from "../../core/changed.js";

/** Label of nodes that do not see the folders. */
const OTHER_MACHINE = "lab.lenj.dev/other-machine";

export interface ObservedFolderClaim {
  readonly object: corev1.PersistentVolumeClaim;
  readonly storageClass: storagev1.StorageClass;
  /** Of the claim, if there is one. */
  readonly volume: corev1.PersistentVolume | undefined;
  /** Where the volume's folder is. */
  readonly path: string;
  /** It is a copy of a volume whose capacity is a limit. */
  readonly hasDisk?: boolean;
  /** Why there is none yet: what it is to begin with cannot be had. */
  readonly problem?: string;
}

/** One name a claim: it is never provisioned twice. */
export function volumeNameOf({ metadata }: corev1.PersistentVolumeClaim): string {
  return `pvc-${metadata?.uid ?? ""}`;
}

/** For a claim of a class that this provisioner serves. */
export function isToProvision(claim: corev1.PersistentVolumeClaim, storageClass: storagev1.StorageClass): boolean {
  const { annotations = {}, deletionTimestamp } = claim.metadata ?? {};
  return (
    annotations[storageProvisioner] === storageClass.provisioner &&
    deletionTimestamp === undefined &&
    !claim.spec?.volumeName &&
    (storageClass.volumeBindingMode !== "WaitForFirstConsumer" || annotations[selectedNode] !== undefined)
  );
}

export function planFolderClaim({ object: claim, storageClass, volume, path, hasDisk, problem }: ObservedFolderClaim): Plan {
  if (claim.spec?.volumeName) return volume === undefined ? {} : planGrowth(claim, storageClass, volume);
  if (volume !== undefined) return {};
  const { namespace, name, uid } = claim.metadata ?? {};
  const refusal = findRefusal(claim, storageClass) ?? problem;
  if (refusal !== undefined) return planRefusal(claim, refusal);
  const volumeName = volumeNameOf(claim);
  const isLimited = hasDisk === true || storageClass.parameters?.["limitCapacity"] === "true";
  const isVolatile = storageClass.parameters?.["volatile"] === "true";
  const object: corev1.PersistentVolume = {
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: {
      name: volumeName,
      annotations: {
        [provisionedBy]: FOLDER_PROVISIONER,
        ...(isLimited && { [limitCapacity]: "true" }),
        ...(isVolatile && { [volatileVolume]: "true" }),
      },
    },
    spec: {
      capacity: { storage: claim.spec?.resources?.requests?.["storage"] ?? "0" },
      accessModes: claim.spec?.accessModes,
      persistentVolumeReclaimPolicy: storageClass.reclaimPolicy ?? "Delete",
      storageClassName: storageClassOf(claim),
      volumeMode: "Filesystem",
      claimRef: { apiVersion: "v1", kind: "PersistentVolumeClaim", namespace, name, uid },
      hostPath: { path, type: "Directory" },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: OTHER_MACHINE, operator: "DoesNotExist" }] }] } },
    },
  };
  return planCreation(claim, object);
}

const failureText = (claim: corev1.PersistentVolumeClaim): string =>
  `failed to provision volume with StorageClass ${JSON.stringify(storageClassOf(claim))}: `;

export function planRefusal(claim: corev1.PersistentVolumeClaim, problem: string): Plan {
  return { events: [{ type: "Warning", reason: "ProvisioningFailed", message: failureText(claim) + problem }], problem };
}

export function planCreation(claim: corev1.PersistentVolumeClaim, object: corev1.PersistentVolume): Plan {
  const { namespace = "", name = "" } = claim.metadata ?? {};
  const report = {
    done: { reason: "ProvisioningSucceeded", text: "Successfully provisioned volume " },
    failed: { reason: "ProvisioningFailed", text: failureText(claim) },
  };
  const because = `the PVC ${namespace}/${name} requests it`;
  return { actions: [{ verb: "create", resource: resources.persistentVolumes, object, because, report }] };
}

/** Another claim, or a snapshot. */
const isKnownSource = ({ kind, apiGroup }: corev1.TypedObjectReference): boolean =>
  kind === "PersistentVolumeClaim" || (kind === "VolumeSnapshot" && apiGroup === "snapshot.storage.k8s.io");

/** What the claim or its class asks for and a folder cannot be; undefined: it will do. */
export function findRefusal({ spec }: corev1.PersistentVolumeClaim, storageClass: storagev1.StorageClass): string | undefined {
  const { parameters = {}, mountOptions = [] } = storageClass;
  if (spec?.volumeMode === "Block") return `${FOLDER_PROVISIONER} does not support block volume provisioning`;
  const onlyCSI = (what: string): string =>
    `plugin ${JSON.stringify(FOLDER_PROVISIONER)} is not a CSI plugin. Only CSI plugin can provision a claim with a ${what}`;
  const source = spec?.dataSource ?? spec?.dataSourceRef;
  if (source !== undefined && !isKnownSource(source)) return onlyCSI("datasource");
  if (spec?.volumeAttributesClassName) return onlyCSI("volumeAttributesClassName");
  if (mountOptions.length > 0)
    return `Mount options are not supported by the provisioner but StorageClass ${JSON.stringify(storageClass.metadata?.name)} has mount options [${mountOptions.join(" ")}]`;
  const [option] =
    Object.entries(parameters).find(
      ([name, value]) => !["limitCapacity", "volatile"].includes(name) || !["true", "false"].includes(value),
    ) ?? [];
  return option === undefined ? undefined : `invalid option ${JSON.stringify(option)} for volume plugin ${FOLDER_PROVISIONER}`;
}

/** A folder has no size: it is as large as the claim says. Where that is a limit, the kubelet tells the claim when it has grown. */
function planGrowth(claim: corev1.PersistentVolumeClaim, storageClass: storagev1.StorageClass, volume: corev1.PersistentVolume): Plan {
  const wanted = claim.spec?.resources?.requests?.["storage"] ?? "0";
  const isSmaller = (size: string | undefined): boolean => Quantity.parse(size ?? "0").compare(Quantity.parse(wanted)) < 0;
  const capacity = { storage: wanted };
  if (claim.status?.phase !== "Bound" || storageClass.allowVolumeExpansion !== true || !isSmaller(claim.status.capacity?.["storage"]))
    return {};
  const because = `the PVC now requests ${wanted}`;
  const grow = { verb: "update", resource: resources.persistentVolumes, object: changed(volume, { spec: { capacity } }), because } as const;
  const tell = {
    verb: "update",
    resource: resources.persistentVolumeClaims,
    subresource: "status",
    object: changed(claim, { status: { capacity } }),
    because,
    report: { done: { reason: "VolumeResizeSuccessful", message: "Resize volume succeeded" } },
  } as const;
  const isLimited = volume.metadata?.annotations?.[limitCapacity] === "true";
  return { actions: [...(isSmaller(volume.spec?.capacity?.["storage"]) ? [grow] : []), ...(isLimited ? [] : [tell])] };
}

/** The folder is gone, so the volume may go. */
export function planFolderRemoval({ object }: { readonly object: corev1.PersistentVolume }): Plan {
  if (object.metadata?.deletionTimestamp !== undefined) return {};
  return {
    actions: [
      { verb: "delete", resource: resources.persistentVolumes, object, because: "its PVC was deleted (persistentVolumeReclaimPolicy)" },
    ],
  };
}

export function isToRemove({ metadata, spec, status }: corev1.PersistentVolume, provisioner: string): boolean {
  return (
    metadata?.annotations?.[provisionedBy] === provisioner &&
    spec?.persistentVolumeReclaimPolicy === "Delete" &&
    status?.phase === "Released"
  );
}
