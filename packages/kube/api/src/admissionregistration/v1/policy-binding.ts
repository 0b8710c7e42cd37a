// The bindings of mutating and validating admission policies differ in their validation.
import { age, column, defineResource, defineTable, type FieldError, name, type ResourceDeclaration } from "@lenj/apimachinery";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { defaultMatchResources, paramRefCell } from "./policies.js";
import { reservingStaticNames } from "./static-names.js";

export const definePolicyBinding = <T extends admissionregistrationv1.MutatingAdmissionPolicyBinding>(
  kind: string,
  storageVersionHash: string,
  validate: (object: T) => FieldError[],
): ResourceDeclaration<T> =>
  defineResource<T>({
    gvk: { group: "admissionregistration.k8s.io", version: "v1", kind },
    plural: `${kind.toLowerCase()}s`,
    scope: "Cluster",
    storageVersionHash,
    categories: ["api-extensions"],
    hasGeneration: true,
    allowUnconditionalUpdate: false,
    defaults({ spec }) {
      defaultMatchResources(spec?.matchResources);
    },
    strategy: reservingStaticNames<T>({ validateCreate: (object) => validate(object), validateUpdate: (object) => validate(object) }),
    table: defineTable<T>([
      name,
      [column("PolicyName"), ({ spec }) => spec?.policyName ?? ""],
      [column("ParamRef"), ({ spec }) => paramRefCell(spec?.paramRef)],
      age,
    ]),
  });
