import {
  defineResource,
  type FieldError,
  FieldPath,
  invalid,
  nameIsPathSegment,
  required,
  validateLabelSelector,
} from "@lenj/apimachinery";
import type { rbacv1 } from "@lenj/proto/k8s";
import { checkEach } from "../../../validation/checks.js";
import { validateRules } from "../bindings.js";

const gvk = { group: "rbac.authorization.k8s.io", version: "v1", kind: "ClusterRole" } as const;

export const clusterRole = defineResource<rbacv1.ClusterRole>({
  gvk,
  plural: "clusterroles",
  scope: "Cluster",
  storageVersionHash: "bYE5ZWDrJ44=",
  allowCreateOnUpdate: true,
  validateName: nameIsPathSegment,
  strategy: { validateCreate: validate, validateUpdate: validate },
});

function validate({ rules, aggregationRule }: rbacv1.ClusterRole): FieldError[] {
  const errors = validateRules(rules, { namespaced: false });
  if (aggregationRule === undefined) return errors;
  const { clusterRoleSelectors: selectors = [] } = aggregationRule;
  const path = FieldPath.of("aggregationRule", "clusterRoleSelectors");
  if (selectors.length === 0) return [...errors, required(path, "at least one clusterRoleSelector required if aggregationRule is non-nil")];
  const malformed = checkEach(selectors, path, (selector, at) => {
    const own = validateLabelSelector(selector, at);
    return own.length === 0 ? [] : [...own, invalid(at, null, "invalid label selector.")];
  });
  return [...errors, ...malformed];
}
