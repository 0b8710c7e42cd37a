import {
  age,
  column,
  defineResource,
  defineTable,
  FieldPath,
  name,
  nameIsDNSLabel,
  scaleSubresource,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { appsv1 } from "@lenj/proto/k8s";
import { claimSpecWarnings } from "../../../core/v1/persistent-volume-claim/warnings.js";
import { podTemplateWarnings } from "../../../core/v1/pod-spec/warnings.js";
import { templateCells } from "../../../table/cells.js";
import { scaleSelector } from "../../../table/scale-selector.js";
import { warnEach } from "../../../validation/warnings.js";
import { setStatefulSetDefaults } from "./defaults.js";
import { validateStatefulSet, validateStatefulSetStatus, validateStatefulSetUpdate } from "./validation.js";

const gvk = { group: "apps", version: "v1", kind: "StatefulSet" } as const;

export const statefulSet = defineResource<appsv1.StatefulSet>({
  gvk,
  plural: "statefulsets",
  shortNames: ["sts"],
  categories: ["all"],
  scope: "Namespaced",
  storageVersionHash: "H+vl74LkKdo=",
  hasGeneration: true,
  blank: { spec: { replicas: 0 } },
  validateName: nameIsDNSLabel,
  defaults: setStatefulSetDefaults,
  strategy: withStatus({
    validateCreate: validateStatefulSet,
    validateUpdate: validateStatefulSetUpdate,
    warningsOnCreate: ({ spec }) => [...podTemplateWarnings(spec?.template), ...ownWarnings(spec, [])],
    warningsOnUpdate: ({ metadata, spec }, old) => [
      ...(metadata?.generation === old.metadata?.generation ? [] : podTemplateWarnings(spec?.template)),
      ...ownWarnings(spec, ["Spec"]),
    ],
  }),
  subresources: [
    statusSubresource(gvk, { validateUpdate: validateStatefulSetStatus }),
    scaleSubresource({
      replicas: ({ spec }) => spec?.replicas ?? 0,
      setReplicas: (object, replicas) => void (object.spec && (object.spec.replicas = replicas)),
      statusReplicas: ({ status }) => status?.replicas ?? 0,
      selector: ({ spec }) => scaleSelector(spec?.selector),
    }),
  ],
  table: defineTable<appsv1.StatefulSet>([
    name,
    [
      column("Ready", { description: "Ready and desired pods." }),
      ({ spec, status }) => `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`,
    ],
    age,
    ...templateCells<appsv1.StatefulSet>(({ spec }) => spec?.template),
  ]),
});

/** Upstream's path of a claim template's spec is not the same on create and update: `steps` are what differs. */
function ownWarnings(spec: appsv1.StatefulSetSpec | undefined, steps: readonly string[]): string[] {
  const keepsAll = "spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended";
  return [
    ...warnEach(spec?.volumeClaimTemplates, FieldPath.of("spec", "volumeClaimTemplates"), (claim, at) =>
      claimSpecWarnings(claim.spec, at.child(...steps)),
    ),
    ...((spec?.revisionHistoryLimit ?? 0) < 0 ? [keepsAll] : []),
  ];
}
