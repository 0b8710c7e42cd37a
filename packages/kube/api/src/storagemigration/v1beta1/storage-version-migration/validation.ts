// What a migration may say, and what its controllers may write of it. Source: pkg/apis/storagemigration/validation.
import { type FieldError, FieldPath, invalid, isDNS1035Label, isDNS1123Subdomain, required, validateImmutable } from "@lenj/apimachinery";
import type { storagemigrationv1beta1 } from "@lenj/proto/k8s";
import { checkOptionalRule } from "../../../validation/checks.js";
import { checkConditions } from "../../../validation/conditions.js";

type Migration = storagemigrationv1beta1.StorageVersionMigration;

export function validateMigration({ spec }: Migration, old?: Migration): FieldError[] {
  const path = FieldPath.of("spec");
  const { group, resource } = spec?.resource ?? {};
  const at = path.child("resource").child("resource");
  // Several messages of one rule come in one line here.
  const messages = resource ? isDNS1035Label(resource) : [];
  return [
    ...(resource ? [] : [required(at, "resource is required to be set")]),
    ...(messages.length === 0 ? [] : [invalid(at, resource, messages.join(","))]),
    ...checkOptionalRule(group, path.child("resource").child("group"), isDNS1123Subdomain),
    ...(old === undefined ? [] : validateImmutable(spec, old.spec, path)),
  ];
}

export function validateMigrationStatus({ status = {} }: Migration, { status: old = {} }: Migration): FieldError[] {
  const path = FieldPath.of("status");
  const versionPath = path.child("resourceVersion");
  const conditionsPath = path.child("conditions");
  const { resourceVersion = "", conditions } = status;
  const is = (type: string, { conditions = [] }: typeof status): boolean =>
    conditions.some((condition) => condition.type === type && condition.status === "True");
  const wrong = (message: string): FieldError => invalid(conditionsPath, conditions, message);
  return [
    ...(resourceVersion === "" || /^[1-9]\d*$/.test(resourceVersion)
      ? []
      : [invalid(versionPath, resourceVersion, `resource version is not well formed: ${resourceVersion}`)]),
    ...checkConditions(conditions, conditionsPath),
    ...(old.resourceVersion && old.resourceVersion !== resourceVersion
      ? [invalid(versionPath, resourceVersion, "field is immutable")]
      : []),
    ...(is("Succeeded", status) && is("Failed", status)
      ? [wrong("Both success and failed conditions cannot be true at the same time")]
      : []),
    ...(is("Succeeded", old) && !is("Succeeded", status) ? [wrong("Success condition cannot be set to false once it is true")] : []),
    ...(is("Failed", old) && !is("Failed", status) ? [wrong("Failed condition cannot be set to false once it is true")] : []),
  ];
}
