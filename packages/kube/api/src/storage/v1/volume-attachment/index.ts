import { age, column, defineResource, defineTable, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { storagev1 } from "@lenj/proto/k8s";
import { setVolumeSourceDefaults } from "../../../core/v1/persistent-volume/defaults.js";
import { validateAttachment, validateAttachmentStatus } from "../validation.js";

const gvk = { group: "storage.k8s.io", version: "v1", kind: "VolumeAttachment" } as const;

export const volumeAttachment = defineResource<storagev1.VolumeAttachment>({
  gvk,
  plural: "volumeattachments",
  scope: "Cluster",
  storageVersionHash: "tJx/ezt6UDU=",
  allowUnconditionalUpdate: false,
  returnsDeletedObject: true,
  defaults: ({ spec }) => setVolumeSourceDefaults(spec?.source?.inlineVolumeSpec),
  strategy: withStatus<storagev1.VolumeAttachment>({
    validateCreate: (object) => validateAttachment(object),
    validateUpdate: validateAttachment,
  }),
  subresources: [statusSubresource(gvk, { keepMetadata: "all", validateUpdate: validateAttachmentStatus })],
  table: defineTable<storagev1.VolumeAttachment>([
    name,
    [{ ...column("Attacher"), format: "name" }, ({ spec }) => spec?.attacher ?? ""],
    [column("PV"), ({ spec }) => spec?.source?.persistentVolumeName ?? ""],
    [column("Node"), ({ spec }) => spec?.nodeName ?? ""],
    [column("Attached", { type: "boolean" }), ({ status }) => status?.attached ?? false],
    age,
  ]),
});
