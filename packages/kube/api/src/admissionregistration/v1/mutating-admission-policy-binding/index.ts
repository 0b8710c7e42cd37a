import { age, column, defineResource, defineTable, name } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defaultMatchResources, paramRefCell } from "../policies.js";
import { validateMutatingBinding } from "../policy-validation.js";

const gvk = { group: "admissionregistration.k8s.io", version: "v1", kind: "MutatingAdmissionPolicyBinding" } as const;

export const mutatingAdmissionPolicyBinding = defineResource<admissionregistrationv1.MutatingAdmissionPolicyBinding>({
  gvk,
  plural: "mutatingadmissionpolicybindings",
  scope: "Cluster",
  storageVersionHash: "90V5FRZZ3Zg=",
  categories: ["api-extensions"],
  hasGeneration: true,
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    defaultMatchResources(spec?.matchResources);
  },
  strategy: { validateCreate: (object) => validateMutatingBinding(object), validateUpdate: (object) => validateMutatingBinding(object) },
  table: defineTable<admissionregistrationv1.MutatingAdmissionPolicyBinding>([
    name,
    [column("PolicyName"), ({ spec }) => spec?.policyName ?? ""],
    [column("ParamRef"), ({ spec }) => paramRefCell(spec?.paramRef)],
    age,
  ]),
});
