// Tells from a cluster's objects that another load balancer serves the Services without a class. Pure.
//
// OB1. A load balancer is a service account that may write the status of all Services, and only serves them: it cannot create them, as an
//      operator does, and it writes no status of Ingresses, as their controllers do. That shows before its first pod starts.
// OB2. One that has other credentials shows by its first address.
import { getOrInsert } from "@lenj/base";
import { objectName } from "@lenj/client";
import type { corev1, rbacv1 } from "@lenj/proto/k8s";

/** Kubernetes' own, among which is that of this controller. */
const isBootstrapped = ({ metadata }: rbacv1.ClusterRoleBinding): boolean => metadata?.name?.startsWith("system:controller:") === true;

function allows(rules: readonly rbacv1.PolicyRule[], verbs: readonly string[], group: string, resource: string): boolean {
  const has = (values: readonly string[] = [], ...wanted: string[]): boolean => values.some((one) => one === "*" || wanted.includes(one));
  return rules.some(
    (rule) => has(rule.verbs, ...verbs) && has(rule.apiGroups, group) && has(rule.resources, resource) && !rule.resourceNames?.length,
  );
}

/** OB1. Returns "namespace/name" of each. */
export function findBalancerAccounts(
  bindings: readonly rbacv1.ClusterRoleBinding[],
  roleOf: (name: string) => rbacv1.ClusterRole | undefined,
): string[] {
  const rights = new Map<string, rbacv1.PolicyRule[]>();
  for (const { subjects = [], roleRef } of bindings.filter((binding) => !isBootstrapped(binding)))
    for (const { kind, namespace, name } of subjects)
      if (kind === "ServiceAccount")
        getOrInsert(rights, `${namespace}/${name}`, () => []).push(...(roleOf(roleRef?.name ?? "")?.rules ?? []));
  const writes = ["update", "patch"];
  const isBalancer = (rules: readonly rbacv1.PolicyRule[]): boolean =>
    allows(rules, writes, "", "services/status") &&
    !allows(rules, ["create"], "", "services") &&
    !allows(rules, writes, "networking.k8s.io", "ingresses/status");
  return [...rights].flatMap(([account, rules]) => (isBalancer(rules) ? account : [])).sort();
}

/** What shows the other load balancer, as a clause. `served` are the Services of OB2. */
export function describeOtherBalancer([account]: readonly string[], served: readonly corev1.Service[]): string | undefined {
  if (account !== undefined) return `service account ${account} has the rights of one`;
  const [service] = served.map(objectName).sort();
  return service && `Service ${service} has an address from it`;
}
