import { age, column, defineResource, defineTable, name, semanticEqual } from "@lenj/apimachinery";
import type { storagev1 } from "@lenj/proto/k8s";
import { hasFeature } from "../../../features.js";
import { validateDriver } from "../validation.js";

const gvk = { group: "storage.k8s.io", version: "v1", kind: "CSIDriver" } as const;

export const csiDriver = defineResource<storagev1.CSIDriver>({
  gvk,
  plural: "csidrivers",
  scope: "Cluster",
  storageVersionHash: "hL6j/rwBV5w=",
  allowUnconditionalUpdate: false,
  returnsDeletedObject: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.attachRequired ??= true;
    spec.podInfoOnMount ??= false;
    spec.storageCapacity ??= false;
    spec.fsGroupPolicy ??= "ReadWriteOnceWithFSType";
    if ((spec.volumeLifecycleModes ?? []).length === 0) spec.volumeLifecycleModes = ["Persistent"];
    spec.requiresRepublish ??= false;
    spec.seLinuxMount ??= false;
    if (hasFeature("VolumeLimitScaling")) spec.preventPodSchedulingIfMissing ??= false;
  },
  strategy: {
    // Upstream counts the changes of a driver's spec from 0.
    prepareForUpdate({ metadata = {}, spec }, old) {
      if (!semanticEqual(spec, old.spec)) metadata.generation = (old.metadata?.generation ?? 0) + 1;
    },
    validateCreate: (object) => validateDriver(object),
    validateUpdate: validateDriver,
    warningsOnCreate: (object) => [...tokenWarnings(object), ...idleFieldWarnings(object)],
    warningsOnUpdate: (object, old) => (semanticEqual(object.spec?.tokenRequests, old.spec?.tokenRequests) ? [] : tokenWarnings(object)),
  },
  table: defineTable<storagev1.CSIDriver>([
    name,
    [column("AttachRequired", { type: "boolean" }), ({ spec }) => spec?.attachRequired ?? true],
    [column("PodInfoOnMount", { type: "boolean" }), ({ spec }) => spec?.podInfoOnMount ?? false],
    [column("StorageCapacity", { type: "boolean" }), ({ spec }) => spec?.storageCapacity ?? false],
    [column("TokenRequests"), ({ spec }) => (spec?.tokenRequests ?? []).map(({ audience }) => audience).join(",") || "<unset>"],
    [column("RequiresRepublish", { type: "boolean" }), ({ spec }) => spec?.requiresRepublish ?? false],
    [column("Modes"), ({ spec }) => (spec?.volumeLifecycleModes ?? []).join(",") || "<none>"],
    age,
  ]),
});

/** What a driver may ask for and gets from nobody. */
function idleFieldWarnings({ spec }: storagev1.CSIDriver): string[] {
  const { seLinuxMount, preventPodSchedulingIfMissing } = spec ?? {};
  const fields = { seLinuxMount, preventPodSchedulingIfMissing };
  return Object.entries(fields).flatMap(([field, value]) => (value ? `spec.${field}: the field has no effect` : []));
}

function tokenWarnings({ spec }: storagev1.CSIDriver): string[] {
  if (!hasFeature("CSIServiceAccountTokenSecrets")) return [];
  if (spec?.tokenRequests === undefined || spec.serviceAccountTokenInSecrets !== undefined) return [];
  return [
    "spec.serviceAccountTokenInSecrets is unset; if supported by this CSI driver, set to true to prevent possible logging of tokens in volume attributes",
  ];
}
