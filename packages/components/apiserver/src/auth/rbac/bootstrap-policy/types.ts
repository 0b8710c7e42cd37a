import type { rbacv1 } from "@lenj/proto/k8s";

export interface BootstrapRole {
  readonly name: string;
  readonly namespace?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly rules?: readonly rbacv1.PolicyRule[];
  readonly aggregationRule?: rbacv1.AggregationRule;
}

export interface BootstrapBinding {
  readonly name: string;
  readonly namespace?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly roleRef: rbacv1.RoleRef;
  readonly subjects?: readonly rbacv1.Subject[];
}
