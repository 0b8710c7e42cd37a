// What one write does to one quota. Pure. Texts are upstream's: clients show them, and some look into them.
// Source: k8s.io/apiserver pkg/admission/plugin/resourcequota/controller.go CheckRequest.
import {
  type Amounts,
  addAmounts,
  formatAmounts,
  isInQuota,
  parseAmounts,
  pickAmounts,
  type QuotaRules,
  type QuotaWrite,
} from "@lenj/api/quota";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../../auth/ports.js";

export type ResourceQuota = KubeObject & corev1.ResourceQuota;

export interface QuotaClaim extends QuotaWrite<KubeObject> {
  readonly rules: QuotaRules;
  readonly object: KubeObject;
  readonly nowMs: number;
}

/** What is taken from the quota, or why it is not to be had; undefined: the write does not concern this quota. */
export type Verdict = { readonly taken: Amounts } | { readonly refusal: string } | undefined;

export function judge(quota: ResourceQuota, claim: QuotaClaim): Verdict {
  const { rules, object, old, operation, subresource, nowMs } = claim;
  const { hard: limits = {}, used = {} } = quota.status ?? {};
  const name = quota.metadata?.name ?? "";
  if (!isInQuota(quota, Object.keys(limits), rules, object)) return undefined;
  const names = Object.keys(limits).filter((resource) => rules.counts(resource));
  const missing = rules.missing?.(names, object);
  if (missing !== undefined) return { refusal: `failed quota: ${name}: ${missing}` };
  if (names.some((resource) => used[resource] === undefined))
    return { refusal: `status unknown for quota: ${name}, resources: ${names.sort().join(",")}` };
  const usage = rules.usage(object, nowMs);
  const negative = [...usage].filter(([, amount]) => amount.sign() < 0).map(([resource]) => resource);
  if (negative.length > 0) return { refusal: `quota usage is negative for resource(s): ${negative.sort().join(",")}` };
  const wasCounted = operation === "UPDATE" && old !== undefined && isInQuota(quota, Object.keys(limits), rules, old);
  const before = wasCounted ? rules.usage(old, nowMs) : new Map();
  const more = new Map(
    [...usage].map(([resource, amount]) => [resource, amount.subtract(before.get(resource) ?? amount.subtract(amount))]),
  );
  const taken = new Map([...more].filter(([resource, amount]) => amount.sign() > 0 && resource in limits));
  if (taken.size === 0) return undefined;
  const hard = parseAmounts(limits);
  const next = addAmounts(parseAmounts(used), taken);
  const exceeded = [...taken.keys()].filter((resource) => (next.get(resource)?.compare(hard.get(resource) as never) ?? 0) > 0);
  if (exceeded.length === 0 || subresource === "status") return { taken };
  const list = (amounts: Amounts): string =>
    Object.entries(formatAmounts(pickAmounts(amounts, (resource) => exceeded.includes(resource))))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map((pair) => pair.join("="))
      .join(",");
  return { refusal: `exceeded quota: ${name}, requested: ${list(taken)}, used: ${list(parseAmounts(used))}, limited: ${list(hard)}` };
}

/** The quota with so much more in use; less for `sign` -1, but never less than nothing. */
export function withUsage(quota: ResourceQuota, taken: Amounts, sign: 1 | -1 = 1): ResourceQuota {
  const used = parseAmounts(quota.status?.used);
  const change = new Map(
    [...taken]
      .filter(([resource]) => used.has(resource))
      .map(([resource, amount]) => {
        const present = used.get(resource) as typeof amount;
        return [resource, sign === 1 ? amount : (present.compare(amount) < 0 ? present : amount).negate()] as const;
      }),
  );
  return { ...quota, status: { ...quota.status, used: formatAmounts(addAmounts(used, change)) } };
}
