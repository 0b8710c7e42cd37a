// Hands the PVCs and volumes of in-tree provisioners to the CSI drivers that replace them. Pure.
// Source: pkg/controller/volume/persistentvolume/pv_controller_base.go, staging/csi-translation-lib.
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import type { Plan } from "@lenj/controller-runtime";
import { changed } from "../../core/changed.js";

export const migratedTo = "pv.kubernetes.io/migrated-to";

export const migratedProvisioners: ReadonlyMap<string, string> = new Map([
  ["kubernetes.io/aws-ebs", "ebs.csi.aws.com"],
  ["kubernetes.io/azure-disk", "disk.csi.azure.com"],
  ["kubernetes.io/azure-file", "file.csi.azure.com"],
  ["kubernetes.io/cinder", "cinder.csi.openstack.org"],
  ["kubernetes.io/gce-pd", "pd.csi.storage.gke.io"],
  ["kubernetes.io/portworx-volume", "pxd.portworx.com"],
  ["kubernetes.io/vsphere-volume", "csi.vsphere.vmware.com"],
]);

/** Undefined: the object's annotation already names the driver of its `provisioner`, or none. */
export function planMigration(resource: GroupVersionResource, object: KubeObject, provisioner: string | undefined): Plan | undefined {
  const driver = migratedProvisioners.get(provisioner ?? "");
  if (provisioner === undefined || (object.metadata?.annotations?.[migratedTo] || undefined) === driver) return undefined;
  const next = changed(object, { metadata: { annotations: { [migratedTo]: driver ?? null } } });
  return { actions: [{ verb: "update", resource, object: next, because: `its provisioner is ${provisioner}` }] };
}
