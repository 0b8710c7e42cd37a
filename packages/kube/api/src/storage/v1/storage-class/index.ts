import { age, column, defineResource, defineTable, FieldPath, nameColumn } from "@lenj/apimachinery";
import type { storagev1 } from "@lenj/proto/k8s";
import { labelWarnings } from "../../../core/v1/node/deprecated-labels.js";
import { alwaysWarnings, warnEach } from "../../../validation/warnings.js";
import { validateStorageClass } from "../validation.js";

const gvk = { group: "storage.k8s.io", version: "v1", kind: "StorageClass" } as const;

export const storageClass = defineResource<storagev1.StorageClass>({
  gvk,
  plural: "storageclasses",
  scope: "Cluster",
  storageVersionHash: "K+m6uJwbjGY=",
  shortNames: ["sc"],
  returnsDeletedObject: true,
  defaults(object) {
    object.reclaimPolicy ??= "Delete";
    object.volumeBindingMode ??= "Immediate";
  },
  strategy: {
    validateCreate: (object) => validateStorageClass(object),
    validateUpdate: validateStorageClass,
    ...alwaysWarnings(warningsOf),
  },
  table: defineTable<storagev1.StorageClass>([
    [
      nameColumn,
      ({ metadata }) =>
        `${metadata?.name ?? ""}${["", "beta."].some((stage) => metadata?.annotations?.[`storageclass.${stage}kubernetes.io/is-default-class`] === "true") ? " (default)" : ""}`,
    ],
    [column("Provisioner"), ({ provisioner }) => provisioner ?? ""],
    [column("ReclaimPolicy"), ({ reclaimPolicy }) => reclaimPolicy ?? "Delete"],
    [column("VolumeBindingMode"), ({ volumeBindingMode }) => volumeBindingMode ?? "Immediate"],
    [column("AllowVolumeExpansion"), ({ allowVolumeExpansion }) => allowVolumeExpansion ?? false],
    age,
  ]),
});

function warningsOf({ allowedTopologies }: storagev1.StorageClass): string[] {
  return warnEach(allowedTopologies, FieldPath.of("allowedTopologies"), (term, at) =>
    warnEach(term.matchLabelExpressions, at.child("matchLabelExpressions"), ({ key }, where) => labelWarnings(key, where.child("key"))),
  );
}
