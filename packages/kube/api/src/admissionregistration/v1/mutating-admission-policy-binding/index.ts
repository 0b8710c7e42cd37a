import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { definePolicyBinding } from "../policy-binding.js";
import { validateMutatingBinding } from "../policy-validation.js";

export const mutatingAdmissionPolicyBinding = definePolicyBinding<admissionregistrationv1.MutatingAdmissionPolicyBinding>(
  "MutatingAdmissionPolicyBinding",
  "90V5FRZZ3Zg=",
  validateMutatingBinding,
);
