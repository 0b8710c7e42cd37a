// Nobody hands out rights through roles and bindings that they do not have themselves.
//
// E1. Every write is judged by all that the object gives, whether it changes that or not: a label may make a role part of another.
// E2. A binding to a role that does not exist gives what that role will hold one day: only who may bind it can make one.
// Source: pkg/registry/rbac (policybased storage, escalation_check.go); upstream checks in the storage of the four kinds.

import { newForbidden, newNotFound } from "@lenj/apimachinery";
import type { rbacv1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { RBACAuthorizer } from "../auth/rbac/authorizer.js";
import { goList, missingRights } from "../auth/rbac/coverage.js";
import { changesOnlyCollectorFields } from "./collector-only.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin } from "./ports.js";

type Role = KubeObject & rbacv1.ClusterRole;
type Binding = KubeObject & rbacv1.RoleBinding;

const group = "rbac.authorization.k8s.io";
const everything: readonly rbacv1.PolicyRule[] = [
  { verbs: ["*"], apiGroups: ["*"], resources: ["*"] },
  { verbs: ["*"], nonResourceURLs: ["*"] },
];

export function rbacEscalation({ reader, authorizer }: AdmissionDependencies): AdmissionPlugin & { close(): void } {
  const rules = new RBACAuthorizer(reader);

  /** Asks everybody who judges requests: one of them may forbid what roles allow. */
  const may = async (write: AdmissionAttributes, verb: "bind" | "escalate", resource: string, name: string): Promise<boolean> => {
    const { user, namespace, signal } = write;
    const about = { apiGroup: group, apiVersion: "*", resource, subresource: "", namespace, name, path: "" };
    const answer = await authorizer?.authorize({ user, verb, isResourceRequest: true, ...about }, signal);
    return answer?.decision === "allow";
  };

  const confirm = ({ user, namespace, resource, name }: AdmissionAttributes, granted: readonly rbacv1.PolicyRule[]): void => {
    const held = rules.rulesOf(user, namespace);
    const missing = missingRights(held.rules, granted);
    if (missing.length === 0) return;
    const who = `user ${JSON.stringify(user.username)} (groups=${goList(user.groups)})`;
    const unresolved = held.problems.length === 0 ? "" : `; resolution errors: [${held.problems.join(", ")}]`;
    const why = `${who} is attempting to grant RBAC permissions not currently held:\n${missing.join("\n")}${unresolved}`;
    throw newForbidden(resource, name, why);
  };

  const checkRole = async (write: AdmissionAttributes): Promise<void> => {
    const { resource, object, oldObject, name, nameOfRequest = name } = write;
    if (await may(write, "escalate", resource.resource, nameOfRequest)) return;
    const role = object as Role;
    confirm(write, role.rules ?? []);
    if (!isAggregated(role) && !isAggregated(oldObject as Role | undefined)) return;
    // Such a role may come to hold anything.
    if (missingRights(rules.rulesOf(write.user, write.namespace).rules, everything).length > 0)
      throw newForbidden(resource, name, "must have cluster-admin privileges to use the aggregationRule");
  };

  const checkBinding = async (write: AdmissionAttributes): Promise<void> => {
    const { roleRef } = write.object as Binding;
    const isLocal = roleRef?.kind === "Role";
    const resource = isLocal ? "roles" : "clusterroles";
    const name = roleRef?.name ?? "";
    if (await may(write, "bind", resource, name)) return;
    const known = rules.rulesOfRole(roleRef, write.namespace);
    if (known !== undefined) return confirm(write, known);
    // The caches may not have it yet.
    const role = await reader.getFresh<Role>({ group, resource }, isLocal ? write.namespace : undefined, name, write.signal);
    // Upstream names the resource of the request here, not that of the role.
    if (role === undefined) throw newNotFound(write.resource, name);
    confirm(write, isAggregated(role) ? everything : (role.rules ?? []));
  };

  return {
    name: "RBACEscalation",
    handles: (operation) => operation === "CREATE" || operation === "UPDATE",
    validate: async (write) => {
      const { user, resource, subresource } = write;
      if (resource.group !== group || subresource !== "" || user.groups.includes("system:masters")) return;
      if (changesOnlyCollectorFields(write)) return;
      await (resource.resource === "roles" || resource.resource === "clusterroles" ? checkRole(write) : checkBinding(write));
    },
    close: () => rules.close(),
  };
}

function isAggregated(role: Role | undefined): boolean {
  return (role?.aggregationRule?.clusterRoleSelectors ?? []).length > 0;
}
