// Questions about the manifests of a setup. Pure.
import { compileLabelSelector, parseAPIVersion } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import type { apiextensionsv1, appsv1, rbacv1 } from "@lenj/proto/k8s";
import type { ObjectName, Target } from "../check.js";

export const groupOf = ({ apiVersion = "" }: KubeObject): string => parseAPIVersion(apiVersion).group;
export const formatName = ({ namespace, name }: ObjectName): string => `${namespace}/${name}`;
export const nameOf = ({ metadata }: KubeObject, namespace = ""): ObjectName => ({
  namespace: metadata?.namespace || namespace,
  name: metadata?.name ?? "",
});
export const targetOf = (object: KubeObject, namespace: string): Target => ({
  kind: `${object.kind}.${groupOf(object)}`,
  ...nameOf(object, namespace),
});

/** The api-server ignores the namespace of a cluster-scoped object. */
export function inNamespace(object: KubeObject, namespace: string): KubeObject {
  return { ...object, metadata: { ...object.metadata, namespace: object.metadata?.namespace || namespace } };
}

/** Built-in kinds only: a custom resource may also be called Role or Service. */
export function ofKind<T extends KubeObject>(objects: readonly KubeObject[], ...kinds: string[]): T[] {
  return objects.filter((object) => kinds.includes(object.kind ?? "") && /^[^.]*$|\.k8s\.io$/.test(groupOf(object))) as T[];
}

export const crdsOf = (objects: readonly KubeObject[]): apiextensionsv1.CustomResourceDefinition[] =>
  ofKind(objects, "CustomResourceDefinition");
export const workloadsOf = (objects: readonly KubeObject[]): appsv1.Deployment[] => ofKind(objects, "Deployment", "StatefulSet");

export function accountOf(workload: appsv1.Deployment): ObjectName {
  const { serviceAccountName, serviceAccount } = workload.spec?.template?.spec ?? {};
  return { ...nameOf(workload), name: serviceAccountName || serviceAccount || "default" };
}

/** The rules that a binding gives to a service account. They are empty for a role that is not in the setup. */
export interface Grant {
  readonly account: ObjectName;
  /** Undefined for all namespaces. */
  readonly namespace: string | undefined;
  readonly rules: readonly rbacv1.PolicyRule[];
}

export function grantsOf(objects: readonly KubeObject[]): Grant[] {
  return ofKind<rbacv1.RoleBinding>(objects, "RoleBinding", "ClusterRoleBinding").flatMap(({ kind, metadata, roleRef, subjects }) => {
    const namespace = kind === "RoleBinding" ? metadata?.namespace : undefined;
    const roles = ofKind<rbacv1.ClusterRole>(objects, roleRef?.kind ?? "").filter(
      (one) => one.kind !== "Role" || one.metadata?.namespace === namespace,
    );
    const role = roles.find((one) => one.metadata?.name === roleRef?.name);
    const selectors = role?.aggregationRule?.clusterRoleSelectors?.map((selector) => compileLabelSelector(selector as never));
    const parts = roles.filter((one) => selectors?.some((selector) => selector.matches(one.metadata?.labels ?? {})) ?? one === role);
    const rules = parts.flatMap((part) => part.rules ?? []);
    return (subjects ?? [])
      .filter((subject) => subject.kind === "ServiceAccount")
      .map((subject) => ({ account: { namespace: subject.namespace || (namespace ?? ""), name: subject.name ?? "" }, namespace, rules }));
  });
}

/** The service accounts that may be the operator's. One that runs a workload and may write the custom resources is preferred. */
export function operatorAccountsOf(objects: readonly KubeObject[]): ObjectName[] {
  const running = new Set(workloadsOf(objects).map((workload) => formatName(accountOf(workload))));
  const groups = new Set(["*", ...crdsOf(objects).map(({ spec }) => spec?.group)]);
  const writes = ({ apiGroups, verbs }: rbacv1.PolicyRule): boolean =>
    (apiGroups ?? []).some((group) => groups.has(group)) && (verbs ?? []).some((verb) => ["*", "update", "patch"].includes(verb));
  let grants = grantsOf(objects);
  for (const isPreferred of [(grant: Grant) => grant.rules.some(writes), (grant: Grant) => running.has(formatName(grant.account))])
    if (grants.some(isPreferred)) grants = grants.filter(isPreferred);
  return [...new Map(grants.map(({ account }) => [formatName(account), account])).values()];
}
