// Rights as every new cluster has them, without a store that holds them: for tests of who may do what.

import type { Authorizer, KubeObject } from "../auth/ports.js";
import { RBACAuthorizer } from "../auth/rbac/authorizer.js";
import { clusterRoleBindings, clusterRoles, roleBindings, roles } from "../auth/rbac/bootstrap-policy/index.js";
import { MemoryReader } from "./memory-reader.js";

let authorizer: Authorizer | undefined;

export function policyAuthorizer(): Authorizer {
  if (authorizer !== undefined) return authorizer;
  const reader = new MemoryReader();
  for (const [resource, entries] of Object.entries({
    clusterroles: clusterRoles,
    clusterrolebindings: clusterRoleBindings,
    roles,
    rolebindings: roleBindings,
  }))
    for (const { name, namespace, labels, ...rest } of entries as readonly { name: string; namespace?: string; labels?: object }[])
      reader.put({ group: "rbac.authorization.k8s.io", resource }, {
        metadata: { name, namespace, labels },
        ...rest,
      } as unknown as KubeObject);
  authorizer = new RBACAuthorizer(reader);
  return authorizer;
}
