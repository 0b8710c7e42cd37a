import { age, column, defineResource, defineTable, name } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defaultMatchResources, paramRefCell } from "../policies.js";
import { validateValidatingBinding } from "../policy-validation.js";

const gvk = { group: "admissionregistration.k8s.io", version: "v1", kind: "ValidatingAdmissionPolicyBinding" } as const;

export const validatingAdmissionPolicyBinding = defineResource<admissionregistrationv1.ValidatingAdmissionPolicyBinding>({
  gvk,
  plural: "validatingadmissionpolicybindings",
  scope: "Cluster",
  storageVersionHash: "v9715VZqakg=",
  categories: ["api-extensions"],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    defaultMatchResources(spec?.matchResources);
  },
  strategy: {
    validateCreate: (object) => validateValidatingBinding(object),
    validateUpdate: (object) => validateValidatingBinding(object),
  },
  table: defineTable<admissionregistrationv1.ValidatingAdmissionPolicyBinding>([
    name,
    [column("PolicyName"), ({ spec }) => spec?.policyName ?? ""],
    [column("ParamRef"), ({ spec }) => paramRefCell(spec?.paramRef)],
    age,
  ]),
});
