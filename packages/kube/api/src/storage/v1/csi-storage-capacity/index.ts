import { defineResource, FieldPath } from "@lenj/apimachinery";
import type { storagev1 } from "@lenj/proto/k8s";
import { expressionWarnings, labelWarnings } from "../../../core/v1/node/deprecated-labels.js";
import { alwaysWarnings } from "../../../validation/warnings.js";
import { validateStorageCapacity } from "../validation.js";

const gvk = { group: "storage.k8s.io", version: "v1", kind: "CSIStorageCapacity" } as const;

export const csiStorageCapacity = defineResource<storagev1.CSIStorageCapacity>({
  gvk,
  plural: "csistoragecapacities",
  scope: "Namespaced",
  storageVersionHash: "xeVl+2Ly1kE=",
  allowUnconditionalUpdate: false,
  strategy: {
    validateCreate: (object) => validateStorageCapacity(object),
    validateUpdate: validateStorageCapacity,
    ...alwaysWarnings(warningsOf),
  },
});

function warningsOf({ nodeTopology = {} }: storagev1.CSIStorageCapacity): string[] {
  const path = FieldPath.of("nodeTopology");
  return [
    ...expressionWarnings(nodeTopology, path),
    ...Object.keys(nodeTopology.matchLabels ?? {}).flatMap((label) => labelWarnings(label, path.child("matchLabels", label))),
  ];
}
