// Whether a rule of a webhook or policy is about a write. Pure. Source: k8s.io/apiserver pkg/admission/plugin/webhook/predicates/rules.
import type { admissionregistrationv1 } from "@lenj/proto/k8s";

export type MatchRule = admissionregistrationv1.NamedRuleWithOperations;

export interface RuleSubject {
  readonly operation: string;
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly subresource: string;
  readonly namespace: string;
  readonly name: string;
}

const names = (wanted: readonly string[] | undefined, item: string): boolean =>
  wanted?.some((name) => name === "*" || name === item) === true;

export function matchesRule(rule: MatchRule, { operation, resource, subresource, namespace, name }: RuleSubject): boolean {
  // A namespace itself belongs to none.
  const isNamespaced = namespace !== "" && !(resource.group === "" && resource.resource === "namespaces");
  const isInScope = rule.scope === undefined || rule.scope === "*" || (rule.scope === "Namespaced") === isNamespaced;
  const isNamed = (rule.resourceNames ?? []).length === 0 || rule.resourceNames?.includes(name) === true;
  return (
    isInScope &&
    isNamed &&
    names(rule.operations, operation) &&
    names(rule.apiGroups, resource.group) &&
    names(rule.apiVersions, resource.version) &&
    (rule.resources ?? []).some((wanted) => {
      const [of = "", sub = ""] = wanted.split("/");
      return (of === "*" || of === resource.resource) && (sub === "*" || sub === subresource);
    })
  );
}

const configurations = /^(Validating|Mutating)(WebhookConfiguration|AdmissionPolicy|AdmissionPolicyBinding)$/;

/** Nobody may lock out the change of what locks out. */
export function isExemptFromWebhooks({ kind }: { readonly kind: { readonly group: string; readonly kind: string } }): boolean {
  return kind.group === "admissionregistration.k8s.io" && configurations.test(kind.kind);
}

/** Policies do see webhook configurations, but no reviews. Source: pkg/kubeapiserver/admission/exclusion. */
export function isExemptFromPolicies({ resource: { group, resource } }: Pick<RuleSubject, "resource">): boolean {
  if (group === "admissionregistration.k8s.io") return !resource.endsWith("webhookconfigurations");
  return group === "authentication.k8s.io" || group === "authorization.k8s.io";
}
