import type { rbacv1 } from "@lenj/proto/k8s";
import { defineBinding } from "../binding-resource.js";

export const clusterRoleBinding = defineBinding<rbacv1.ClusterRoleBinding>("ClusterRoleBinding", "48tpQ8gZHFc=", false);
