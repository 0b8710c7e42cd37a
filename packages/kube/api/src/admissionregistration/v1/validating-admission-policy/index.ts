import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  name,
  statusSubresource,
  withStatus,
} from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { checkEach, checkRequired } from "../../../validation/checks.js";
import { checkConditions } from "../../../validation/conditions.js";
import { defaultMatchResources, paramKindCell } from "../policies.js";
import { validateValidatingPolicy } from "../policy-validation.js";
import { reservingStaticNames } from "../static-names.js";

const gvk = { group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingAdmissionPolicy" } as const;

export const validatingAdmissionPolicy = defineResource<admissionregistrationv1.ValidatingAdmissionPolicy>({
  gvk,
  plural: "validatingadmissionpolicies",
  scope: "Cluster",
  storageVersionHash: "6OxvlMmQ6is=",
  categories: ["api-extensions"],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.failurePolicy ??= "Fail";
    defaultMatchResources(spec.matchConstraints);
  },
  strategy: withStatus<admissionregistrationv1.ValidatingAdmissionPolicy>(
    reservingStaticNames({
      validateCreate: (object) => validateValidatingPolicy(object),
      validateUpdate: (object) => validateValidatingPolicy(object),
    }),
  ),
  subresources: [{ ...statusSubresource(gvk, { keepMetadata: "all", validateUpdate: validateStatus }), createsOnApply: true }],
  table: defineTable<admissionregistrationv1.ValidatingAdmissionPolicy>([
    name,
    [column("Validations", { type: "integer" }), ({ spec }) => (spec?.validations ?? []).length],
    [column("ParamKind"), ({ spec }) => paramKindCell(spec?.paramKind)],
    age,
  ]),
});

function validateStatus({ status }: admissionregistrationv1.ValidatingAdmissionPolicy): FieldError[] {
  const path = FieldPath.of("status");
  return [
    ...checkEach(
      status?.typeChecking?.expressionWarnings,
      path.child("typeChecking", "expressionWarnings"),
      ({ warning, fieldRef }, at) => [
        ...checkRequired(warning, at.child("warning")),
        ...checkRequired(fieldRef?.trim(), at.child("fieldRef")),
      ],
    ),
    ...checkConditions(status?.conditions, path.child("conditions")),
  ];
}
