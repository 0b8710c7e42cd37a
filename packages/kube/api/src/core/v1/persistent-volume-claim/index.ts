import { age, column, defineResource, defineTable, FieldPath, name, statusSubresource, withStatus } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { formatAccessModes } from "../../../table/cells.js";
import { linkDataSources, setClaimDefaults } from "./defaults.js";
import { validateClaimSpec, validateClaimStatus, validateClaimUpdate } from "./validation.js";
import { claimWarnings } from "./warnings.js";

const gvk = { group: "", version: "v1", kind: "PersistentVolumeClaim" } as const;

export const persistentVolumeClaim = defineResource<corev1.PersistentVolumeClaim>({
  gvk,
  plural: "persistentvolumeclaims",
  shortNames: ["pvc"],
  scope: "Namespaced",
  storageVersionHash: "QWTyNDq0dC4=",
  defaults: setClaimDefaults,
  isStoredWithoutDefaults: true,
  // A claim that was stored before dataSourceRef existed.
  decorate: ({ spec, ...claim }) =>
    spec?.dataSource && !spec.dataSourceRef ? { ...claim, spec: { ...spec, dataSourceRef: spec.dataSource } } : undefined,
  strategy: withStatus({
    prepareForCreate(object) {
      object.status = {};
      linkDataSources(object);
    },
    prepareForUpdate: (object, old) => linkDataSources(object, old),
    validateCreate: ({ spec }) => validateClaimSpec(spec ?? {}, FieldPath.of("spec")),
    validateUpdate: validateClaimUpdate,
    warningsOnCreate: (claim) => [
      ...claimWarnings(claim),
      ...(claim.spec?.resources?.limits === undefined ? [] : ["spec.resources.limits: a volume may be larger; the field has no effect"]),
    ],
    warningsOnUpdate: claimWarnings,
  }),
  subresources: [statusSubresource(gvk, { validateUpdate: validateClaimStatus })],
  returnsDeletedObject: true,
  table: defineTable<corev1.PersistentVolumeClaim>([
    name,
    [column("Status"), ({ metadata, status }) => (metadata?.deletionTimestamp ? "Terminating" : (status?.phase ?? ""))],
    [column("Volume"), ({ spec }) => spec?.volumeName ?? ""],
    [column("Capacity"), ({ spec, status }) => (spec?.volumeName ? (status?.capacity?.["storage"] ?? "0") : "")],
    [column("Access Modes"), ({ spec, status }) => (spec?.volumeName ? formatAccessModes(status?.accessModes) : "")],
    [
      column("StorageClass"),
      ({ metadata, spec }) => metadata?.annotations?.["volume.beta.kubernetes.io/storage-class"] ?? spec?.storageClassName ?? "",
    ],
    [column("VolumeAttributesClass"), ({ spec }) => spec?.volumeAttributesClassName ?? "<unset>"],
    age,
    [column("VolumeMode", { wide: true }), ({ spec }) => spec?.volumeMode ?? "<unset>"],
  ]),
});
