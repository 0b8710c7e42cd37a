import { age, column, defineResource, defineTable, formatTime, name, type RequestContext } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { alwaysWarnings } from "../../../validation/warnings.js";
import { validateResourceSlice } from "./validation.js";

const gvk = { group: "resource.k8s.io", version: "v1", kind: "ResourceSlice" } as const;

export const resourceSlice = defineResource<resourcev1.ResourceSlice>({
  gvk,
  plural: "resourceslices",
  scope: "Cluster",
  storageVersionHash: "KsC072WgaEY=",
  hasGeneration: true,
  returnsDeletedObject: true,
  strategy: {
    prepareForCreate: (slice, context) => dateTaints(slice, undefined, context),
    prepareForUpdate: dateTaints,
    validateCreate: (slice) => validateResourceSlice(slice),
    validateUpdate: validateResourceSlice,
    ...alwaysWarnings(({ spec }: resourcev1.ResourceSlice) =>
      /[A-Z]/.test(spec?.driver ?? "")
        ? [`spec.driver: driver names should be lowercase; "${spec?.driver}" contains uppercase characters`]
        : [],
    ),
  },
  selectableFields: [
    { label: "spec.nodeName", value: ({ spec }) => spec?.nodeName ?? "" },
    { label: "spec.driver", value: ({ spec }) => spec?.driver ?? "" },
  ],
  unknownFieldLabel: (label) => `field label not supported for resource.k8s.io/v1, Kind=ResourceSlice: ${label}`,
  table: defineTable<resourcev1.ResourceSlice>([
    name,
    [column("Node"), ({ spec }) => spec?.nodeName ?? ""],
    [column("Driver"), ({ spec }) => spec?.driver ?? ""],
    [column("Pool"), ({ spec }) => spec?.pool?.name ?? ""],
    age,
  ]),
});

/** A taint without a time gets that of the same taint in the stored slice, or the present. */
function dateTaints({ spec }: resourcev1.ResourceSlice, old: resourcev1.ResourceSlice | undefined, { clock }: RequestContext): void {
  for (const { name, taints = [] } of spec?.devices ?? [])
    for (const taint of taints) {
      const before = old?.spec?.devices?.find((device) => device.name === name)?.taints;
      taint.timeAdded ??=
        before?.find(({ key, effect }) => key === taint.key && effect === taint.effect)?.timeAdded ?? formatTime(clock.wallMs());
    }
}
