// What validating and mutating policies, and their bindings, have in common.
import type { admissionregistrationv1 } from "@lenj/proto/k8s";

export function defaultMatchResources(resources: admissionregistrationv1.MatchResources | undefined): void {
  if (resources === undefined) return;
  resources.matchPolicy ??= "Equivalent";
  resources.namespaceSelector ??= {};
  resources.objectSelector ??= {};
  for (const rule of [...(resources.resourceRules ?? []), ...(resources.excludeResourceRules ?? [])]) rule.scope ??= "*";
}

export function paramKindCell(kind: admissionregistrationv1.ParamKind | undefined): string {
  return kind === undefined ? "<unset>" : `${kind.apiVersion ?? ""}/${kind.kind ?? ""}`;
}

export function paramRefCell(ref: admissionregistrationv1.ParamRef | undefined): string {
  if (ref === undefined) return "<unset>";
  return ref.name ? `${ref.namespace || "*"}/${ref.name}` : "<selector>";
}
