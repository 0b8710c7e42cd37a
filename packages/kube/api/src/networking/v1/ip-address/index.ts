import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  isDNS1123Subdomain,
  isPathSegmentName,
  name,
  required,
  validateImmutable,
} from "@lenj/apimachinery";
import type { networkingv1 } from "@lenj/proto/k8s";
import { nameIsIP } from "../../../validation/addresses.js";
import { checkOptionalRule, checkRule } from "../../../validation/checks.js";

const gvk = { group: "networking.k8s.io", version: "v1", kind: "IPAddress" } as const;

export const ipAddress = defineResource<networkingv1.IPAddress>({
  gvk,
  plural: "ipaddresses",
  scope: "Cluster",
  storageVersionHash: "3f/plJFChNE=",
  shortNames: ["ip"],
  validateName: nameIsIP,
  strategy: {
    validateCreate: ({ spec }) => validateParent(spec?.parentRef),
    validateUpdate: ({ spec }, old) => [
      ...validateParent(spec?.parentRef),
      ...validateImmutable(spec?.parentRef, old.spec?.parentRef, FieldPath.of("spec", "parentRef")),
    ],
  },
  table: defineTable<networkingv1.IPAddress>([
    name,
    [
      column("ParentRef"),
      ({ spec }) =>
        spec?.parentRef === undefined
          ? "<none>"
          : [
              `${spec.parentRef.resource ?? ""}${spec.parentRef.group ? `.${spec.parentRef.group}` : ""}`.toLowerCase(),
              spec.parentRef.namespace,
              spec.parentRef.name,
            ]
              .filter(Boolean)
              .join("/"),
    ],
    age,
  ]),
});

/** The object that holds the address. */
function validateParent(parent: networkingv1.ParentReference | undefined): FieldError[] {
  const path = FieldPath.of("spec", "parentRef");
  if (parent === undefined) return [required(path)];
  const { resource = "", name: parentName = "", namespace = "" } = parent;
  return [
    ...checkOptionalRule(parent.group, path.child("group"), isDNS1123Subdomain),
    ...(resource === "" ? [required(path.child("resource"))] : checkRule(resource, path.child("resource"), isPathSegmentName)),
    ...(parentName === "" ? [required(path.child("name"))] : checkRule(parentName, path.child("name"), isPathSegmentName)),
    ...(namespace === "" ? [] : checkRule(namespace, path.child("namespace"), isPathSegmentName)),
  ];
}
