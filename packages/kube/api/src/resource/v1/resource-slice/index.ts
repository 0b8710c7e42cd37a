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
    prepareForCreate: dateTaints,
    prepareForUpdate: (slice, _old, context) => dateTaints(slice, context),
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

function dateTaints({ spec }: resourcev1.ResourceSlice, { clock }: RequestContext): void {
  for (const taint of (spec?.devices ?? []).flatMap(({ taints = [] }) => taints)) taint.timeAdded ??= formatTime(clock.wallMs());
}
