import { age, defineResource, defineTable, type FieldError, FieldPath, name, validateImmutable } from "@lenj/apimachinery";
import type { resourcev1 } from "@lenj/proto/k8s";
import { checkTemplateMetadata } from "../../../validation/checks.js";
import { defaultRequests, validateDeviceClaim } from "../validation.js";

const gvk = { group: "resource.k8s.io", version: "v1", kind: "ResourceClaimTemplate" } as const;

export const resourceClaimTemplate = defineResource<resourcev1.ResourceClaimTemplate>({
  gvk,
  plural: "resourceclaimtemplates",
  scope: "Namespaced",
  storageVersionHash: "TuzjC49aUfM=",
  returnsDeletedObject: true,
  defaults: ({ spec }) => defaultRequests(spec?.spec?.devices),
  strategy: {
    validateCreate: validate,
    validateUpdate: (template, old) => [...validate(template), ...validateImmutable(template.spec, old.spec, FieldPath.of("spec"))],
  },
  table: defineTable<resourcev1.ResourceClaimTemplate>([name, age]),
});

function validate({ spec }: resourcev1.ResourceClaimTemplate): FieldError[] {
  return [
    ...checkTemplateMetadata(spec?.metadata, FieldPath.of("spec", "metadata")),
    ...validateDeviceClaim(spec?.spec?.devices ?? {}, FieldPath.of("spec", "spec", "devices")),
  ];
}
