import type { rbacv1 } from "@lenj/proto/k8s";
import { defineBinding } from "../binding-resource.js";

export const roleBinding = defineBinding<rbacv1.RoleBinding>("RoleBinding", "eGsCzGH6b1g=", true);
