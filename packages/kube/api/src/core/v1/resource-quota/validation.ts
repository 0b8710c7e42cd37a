// Source: kubernetes pkg/apis/core/validation (ResourceQuota).
import { type FieldError, FieldPath, immutableMessage, invalid, Quantity, required, semanticEqual } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { validateResourceAmount } from "../resources/requirements.js";
import { isStandardQuotaResource, validateResourceName } from "../resources/resource-names.js";

const podResources = ["pods", ...["cpu", "memory"].flatMap((name) => [name, `requests.${name}`, `limits.${name}`])];

/** The standard resources that a quota of each scope may limit. */
const resourcesByScope: ReadonlyMap<string, readonly string[]> = new Map([
  ["Terminating", podResources],
  ["NotTerminating", podResources],
  ["BestEffort", ["pods"]],
  ["NotBestEffort", podResources],
  ["PriorityClass", podResources],
  ["CrossNamespacePodAffinity", podResources],
  ["VolumeAttributesClass", ["persistentvolumeclaims", "requests.storage"]],
]);
const scopesWithValues = ["PriorityClass", "VolumeAttributesClass"];
const existsRule =
  "must be 'Exists' when scope is any of ResourceQuotaScopeTerminating, ResourceQuotaScopeNotTerminating, ResourceQuotaScopeBestEffort, ResourceQuotaScopeNotBestEffort or ResourceQuotaScopeCrossNamespacePodAffinity";
const scopesPath = FieldPath.of("spec", "scopes");
const selectorPath = FieldPath.of("spec", "scopeSelector", "matchExpressions");

export function validateQuota({ spec = {} }: corev1.ResourceQuota): FieldError[] {
  const { hard = {}, scopes = [] } = spec;
  const requirements = spec.scopeSelector?.matchExpressions ?? [];
  return [
    ...validateAmounts(hard, FieldPath.of("spec", "hard")),
    ...(scopes.every((scope) => resourcesByScope.has(scope)) ? [] : [invalid(scopesPath, scopes, "unsupported scope")]),
    ...validateScopes(scopes, hard, scopesPath),
    ...requirements.flatMap(validateRequirement),
    ...validateScopes(
      requirements.map(({ scopeName }) => scopeName),
      hard,
      selectorPath,
    ),
  ];
}

export function validateQuotaUpdate(quota: corev1.ResourceQuota, old: corev1.ResourceQuota): FieldError[] {
  const [scopes, before] = [quota, old].map(({ spec }) => [...new Set(spec?.scopes)].sort());
  return [...validateQuota(quota), ...(semanticEqual(scopes, before) ? [] : [invalid(scopesPath, quota.spec?.scopes, immutableMessage)])];
}

export function validateQuotaStatus({ status }: corev1.ResourceQuota): FieldError[] {
  return (["hard", "used"] as const).flatMap((field) => validateAmounts(status?.[field] ?? {}, FieldPath.of("status", field)));
}

export function quotaWarnings({ spec }: corev1.ResourceQuota): string[] {
  const hard = spec?.hard ?? {};
  return ["cpu", "memory", "storage", "ephemeral-storage"].flatMap((resource) => {
    const name = hard[`requests.${resource}`] === undefined && ["cpu", "memory"].includes(resource) ? resource : `requests.${resource}`;
    const [request, limit] = [hard[name], hard[`limits.${resource}`]];
    if (request === undefined || limit === undefined || Quantity.parse(request).compare(Quantity.parse(limit)) <= 0) return [];
    return [`ResourceQuota ${name} (${request}) should be less than limits.${resource} (${limit})`];
  });
}

function validateAmounts(amounts: Readonly<Record<string, string>>, path: FieldPath): FieldError[] {
  return Object.entries(amounts).flatMap(([resource, text]) => {
    const at = path.key(resource);
    return [
      ...validateResourceName(resource, at),
      ...(resource.includes("/") || isStandardQuotaResource(resource)
        ? []
        : [invalid(at, resource, "must be a standard resource for quota")]),
      ...validateResourceAmount(resource, text, at),
    ];
  });
}

function validateScopes(scopes: readonly string[], hard: Readonly<Record<string, string>>, path: FieldPath): FieldError[] {
  const limited = Object.keys(hard).filter(isStandardQuotaResource);
  const isApplicable = scopes.every((scope) => limited.every((resource) => resourcesByScope.get(scope)?.includes(resource) ?? true));
  const isConflicting = ["BestEffort", "Terminating"].some((scope) => scopes.includes(scope) && scopes.includes(`Not${scope}`));
  return [
    ...(isApplicable ? [] : [invalid(path, scopes, "unsupported scope applied to resource")]),
    ...(isConflicting ? [invalid(path, scopes, "conflicting scopes")] : []),
  ];
}

function validateRequirement({ scopeName, operator, values = [] }: corev1.ScopedResourceSelectorRequirement): FieldError[] {
  const [operatorPath, valuesPath] = [selectorPath.child("operator"), selectorPath.child("values")];
  const errors: FieldError[] = [];
  if (!resourcesByScope.has(scopeName)) errors.push(invalid(selectorPath.child("scopeName"), scopeName, "unsupported scope"));
  else if (!scopesWithValues.includes(scopeName) && operator !== "Exists") errors.push(invalid(operatorPath, operator, existsRule));
  if (operator === "In" || operator === "NotIn") {
    if (values.length === 0)
      errors.push(required(valuesPath, "must be at least one value when `operator` is 'In' or 'NotIn' for scope selector"));
  } else if (operator !== "Exists" && operator !== "DoesNotExist")
    errors.push(invalid(operatorPath, operator, "not a valid selector operator"));
  else if (values.length > 0)
    errors.push(invalid(valuesPath, values, "must be no value when `operator` is 'Exist' or 'DoesNotExist' for scope selector"));
  return errors;
}
