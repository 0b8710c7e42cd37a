// RoleBindings and ClusterRoleBindings differ only in their scope.
import { age, column, defineResource, defineTable, name, nameIsPathSegment, type ResourceDeclaration } from "@lenj/apimachinery";
import type { rbacv1 } from "@lenj/proto/k8s";
import { setBindingDefaults, subjectsOf, validateBinding, validateBindingUpdate } from "./bindings.js";

export const defineBinding = <T extends rbacv1.RoleBinding>(
  kind: string,
  storageVersionHash: string,
  namespaced: boolean,
): ResourceDeclaration<T> =>
  defineResource<T>({
    gvk: { group: "rbac.authorization.k8s.io", version: "v1", kind },
    plural: `${kind.toLowerCase()}s`,
    scope: namespaced ? "Namespaced" : "Cluster",
    storageVersionHash,
    allowCreateOnUpdate: true,
    validateName: nameIsPathSegment,
    defaults: setBindingDefaults,
    strategy: {
      validateCreate: (object) => validateBinding(object, { namespaced }),
      validateUpdate: (object, old) => [...validateBinding(object, { namespaced }), ...validateBindingUpdate(object, old)],
    },
    table: defineTable<T>([
      name,
      [column("Role"), ({ roleRef }) => `${roleRef?.kind ?? ""}/${roleRef?.name ?? ""}`],
      age,
      [column("Users", { wide: true }), (object) => subjectsOf(object, "User")],
      [column("Groups", { wide: true }), (object) => subjectsOf(object, "Group")],
      [column("ServiceAccounts", { wide: true }), (object) => subjectsOf(object, "ServiceAccount")],
    ]),
  });
