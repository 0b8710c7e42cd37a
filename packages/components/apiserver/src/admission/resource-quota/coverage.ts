// Refuses what the plugin's configuration allows only under a quota, where no quota covers it. Pure.
// Source: k8s.io/apiserver pkg/admission/plugin/resourcequota/controller.go CheckRequest.
import { isInQuota } from "@lenj/api/quota";
import { newPlainError } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import type { LimitedResource } from "../optional/rules.js";
import type { AdmissionAttributes } from "../ports.js";
import { forbid } from "../refusal.js";
import type { QuotaClaim, ResourceQuota } from "./charge.js";

export function checkCoverage(
  write: AdmissionAttributes,
  { rules, object, old, nowMs }: QuotaClaim,
  quotas: readonly ResourceQuota[],
  limited: readonly LimitedResource[],
): void {
  if (limited.length === 0) return;
  const before = old && rules.usage(old, nowMs);
  const used = [...rules.usage(object, nowMs)].filter(([, amount]) => amount.sign() > 0);
  if (used.every(([name, amount]) => (before?.get(name)?.compare(amount) ?? -1) >= 0)) return;
  const covered = quotas.flatMap((quota) => {
    const names = Object.keys(quota.status?.hard ?? {});
    return isInQuota(quota, names, rules, object) ? names : [];
  });
  const { group, resource } = write.resource;
  const parts = limited.flatMap((one) => ((one.apiGroup ?? "") === group && one.resource === resource ? (one.matchContains ?? []) : []));
  const missing = used.map(([name]) => name).filter((name) => !covered.includes(name) && parts.some((part) => name.includes(part)));
  if (missing.length > 0) throw forbid(write, `insufficient quota to consume: ${missing.sort().join(",")}`);
  const matches = (scope: corev1.ScopedResourceSelectorRequirement): boolean => rules.matchesScope?.(scope, object) === true;
  const quotaScopes = quotas
    .flatMap(({ spec }) => [
      ...(spec?.scopes ?? []).map((scopeName) => ({ scopeName, operator: "Exists" as const })),
      ...(spec?.scopeSelector?.matchExpressions ?? []),
    ])
    .filter(matches);
  const uncovered = limited
    .flatMap(({ matchScopes = [] }) => matchScopes.filter(matches))
    .filter(({ scopeName }) => !quotaScopes.some((scope) => scope.scopeName === scopeName))
    .map(({ scopeName, operator, values = [] }) => `{${scopeName} ${operator} [${values.join(" ")}]}`);
  if (uncovered.length > 0) throw newPlainError(`insufficient quota to match these scopes: [${uncovered.join(" ")}]`);
}
