// Claims and volumes do not vanish while they are used, and grow only where their class lets them.
// Source: plugin/pkg/admission/storage/storageobjectinuseprotection, plugin/pkg/admission/storage/persistentvolume/resize.
import { storageClassOf } from "@lenj/api/volume-matching";
import { newForbidden, Quantity } from "@lenj/apimachinery";
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { AdmissionDependencies, AdmissionPlugin } from "./ports.js";

const finalizers: Readonly<Record<string, string>> = {
  "/persistentvolumeclaims": "kubernetes.io/pvc-protection",
  "/persistentvolumes": "kubernetes.io/pv-protection",
  "storage.k8s.io/volumeattributesclasses": "kubernetes.io/vac-protection",
};

export const storageObjectInUseProtection: AdmissionPlugin = {
  name: "StorageObjectInUseProtection",
  handles: (operation) => operation === "CREATE",
  admit: ({ resource, subresource, object }) => {
    const finalizer = subresource === "" ? finalizers[`${resource.group}/${resource.resource}`] : undefined;
    if (finalizer === undefined || object === undefined) return;
    const known = object.metadata?.finalizers ?? [];
    if (!known.includes(finalizer)) object.metadata = { ...object.metadata, finalizers: [...known, finalizer] };
  },
};

export function persistentVolumeClaimResize({ reader }: AdmissionDependencies): AdmissionPlugin {
  return {
    name: "PersistentVolumeClaimResize",
    handles: (operation) => operation === "UPDATE",
    validate: ({ resource, subresource, object, oldObject, name }) => {
      if (resource.group !== "" || resource.resource !== "persistentvolumeclaims" || subresource !== "") return;
      const [claim, old] = [object, oldObject] as corev1.PersistentVolumeClaim[];
      const sizeOf = (of: corev1.PersistentVolumeClaim | undefined): Quantity =>
        Quantity.parse(of?.spec?.resources?.requests?.["storage"] ?? "0");
      if (claim === undefined || old === undefined || sizeOf(claim).compare(sizeOf(old)) <= 0) return;
      const refuse = (why: string): never => {
        throw newForbidden(resource, name, why);
      };
      if (old.status?.phase !== "Bound") refuse("Only bound persistent volume claims can be expanded");
      const storageClass = reader.get<storagev1.StorageClass>(
        { group: "storage.k8s.io", resource: "storageclasses" },
        undefined,
        storageClassOf(old),
      );
      if (storageClass?.allowVolumeExpansion !== true)
        refuse("only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize");
    },
  };
}
