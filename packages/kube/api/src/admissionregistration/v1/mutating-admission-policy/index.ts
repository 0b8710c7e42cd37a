import { age, column, defineResource, defineTable, name } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defaultMatchResources, paramKindCell } from "../policies.js";
import { validateMutatingPolicy } from "../policy-validation.js";
import { reservingStaticNames } from "../static-names.js";

const gvk = { group: "admissionregistration.k8s.io", version: "v1", kind: "MutatingAdmissionPolicy" } as const;

export const mutatingAdmissionPolicy = defineResource<admissionregistrationv1.MutatingAdmissionPolicy>({
  gvk,
  plural: "mutatingadmissionpolicies",
  scope: "Cluster",
  storageVersionHash: "LYmCf+UMVdg=",
  categories: ["api-extensions"],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.failurePolicy ??= "Fail";
    defaultMatchResources(spec.matchConstraints);
  },
  strategy: reservingStaticNames<admissionregistrationv1.MutatingAdmissionPolicy>({
    validateCreate: (object) => validateMutatingPolicy(object),
    validateUpdate: (object) => validateMutatingPolicy(object),
  }),
  table: defineTable<admissionregistrationv1.MutatingAdmissionPolicy>([
    name,
    [column("Mutations", { type: "integer" }), ({ spec }) => (spec?.mutations ?? []).length],
    [column("ParamKind"), ({ spec }) => paramKindCell(spec?.paramKind)],
    age,
  ]),
});
