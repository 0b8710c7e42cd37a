// Roles and bindings that every cluster has: data, as kube-apiserver 1.35 and 1.36 make them.
// Labels and annotations common to all are added by ../bootstrap.ts.
import { controllerRoles } from "./controller-roles.js";
import { systemRoles } from "./system-roles.js";
import type { BootstrapRole } from "./types.js";
import { userRoles } from "./user-roles.js";

export { clusterRoleBindings, roleBindings } from "./bindings.js";
export { roles } from "./namespaced-roles.js";
export type { BootstrapBinding, BootstrapRole } from "./types.js";

export const clusterRoles: readonly BootstrapRole[] = [...userRoles, ...systemRoles, ...controllerRoles];
