import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  name,
  scaleSubresource,
  statusSubresource,
  validateImmutable,
  validateNonNegative,
  withStatus,
} from "@lenj/apimachinery";
import type { appsv1 } from "@lenj/proto/k8s";
import { setPodTemplateDefaults } from "../../../core/v1/pod-spec/defaults.js";
import { podTemplateWarnings } from "../../../core/v1/pod-spec/warnings.js";
import { selectorCell, templateCells } from "../../../table/cells.js";
import { scaleSelector } from "../../../table/scale-selector.js";
import { specWarnings } from "../../../validation/warnings.js";
import { validateReplicaStatus, validateSelectorAndTemplate } from "../workload-validation.js";

const gvk = { group: "apps", version: "v1", kind: "ReplicaSet" } as const;
const specPath = FieldPath.of("spec");

export const replicaSet = defineResource<appsv1.ReplicaSet>({
  gvk,
  plural: "replicasets",
  shortNames: ["rs"],
  categories: ["all"],
  scope: "Namespaced",
  storageVersionHash: "P1RzHs8/mWQ=",
  hasGeneration: true,
  blank: { spec: { replicas: 0 } },
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.replicas ??= 1;
    setPodTemplateDefaults(spec.template);
  },
  strategy: withStatus({
    validateCreate: validate,
    validateUpdate: (object, old) => [
      ...validate(object),
      ...validateImmutable(object.spec?.selector, old.spec?.selector, specPath.child("selector")),
    ],
    ...specWarnings(({ spec }: appsv1.ReplicaSet) => podTemplateWarnings(spec?.template), { hasName: true }),
  }),
  subresources: [
    statusSubresource(gvk, { validateUpdate: validateReplicaStatus }),
    scaleSubresource({
      replicas: ({ spec }) => spec?.replicas ?? 0,
      setReplicas: (object, replicas) => void (object.spec && (object.spec.replicas = replicas)),
      statusReplicas: ({ status }) => status?.replicas ?? 0,
      selector: ({ spec }) => scaleSelector(spec?.selector),
    }),
  ],
  table: defineTable<appsv1.ReplicaSet>([
    name,
    [column("Desired", { type: "integer", description: "Desired number of pods." }), ({ spec }) => spec?.replicas ?? 0],
    [column("Current", { type: "integer", description: "Current number of pods." }), ({ status }) => status?.replicas ?? 0],
    [column("Ready", { type: "integer", description: "Pods that are ready." }), ({ status }) => status?.readyReplicas ?? 0],
    age,
    ...templateCells<appsv1.ReplicaSet>(({ spec }) => spec?.template),
    selectorCell<appsv1.ReplicaSet>(({ spec }) => spec?.selector),
  ]),
});

function validate({ spec = {} as appsv1.ReplicaSetSpec }: appsv1.ReplicaSet): FieldError[] {
  return [
    ...validateNonNegative(spec.replicas, specPath.child("replicas")),
    ...validateNonNegative(spec.minReadySeconds, specPath.child("minReadySeconds")),
    // Upstream names the wrong kind here.
    ...validateSelectorAndTemplate(spec, specPath, { kind: "deployment", runner: "ReplicaSet" }),
  ];
}
