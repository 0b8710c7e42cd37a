import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { definePolicyBinding } from "../policy-binding.js";
import { validateValidatingBinding } from "../policy-validation.js";

export const validatingAdmissionPolicyBinding = definePolicyBinding<admissionregistrationv1.ValidatingAdmissionPolicyBinding>(
  "ValidatingAdmissionPolicyBinding",
  "v9715VZqakg=",
  validateValidatingBinding,
);
