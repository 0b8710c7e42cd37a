// Who has the usual roles from the start.
import type { rbacv1 } from "@lenj/proto/k8s";
import { controllerRoles } from "./controller-roles.js";
import type { BootstrapBinding } from "./types.js";

const apiGroup = "rbac.authorization.k8s.io";
const clusterRole = (name: string): rbacv1.RoleRef => ({ apiGroup, kind: "ClusterRole", name });
const role = (name: string): rbacv1.RoleRef => ({ apiGroup, kind: "Role", name });
const user = (name: string): rbacv1.Subject => ({ apiGroup, kind: "User", name });
const group = (name: string): rbacv1.Subject => ({ apiGroup, kind: "Group", name });
const account = (name: string): rbacv1.Subject => ({ kind: "ServiceAccount", name, namespace: "kube-system" });

export const clusterRoleBindings: readonly BootstrapBinding[] = [
  {
    name: "cluster-admin",
    roleRef: clusterRole("cluster-admin"),
    subjects: [group("system:masters")],
  },
  {
    name: "system:basic-user",
    roleRef: clusterRole("system:basic-user"),
    subjects: [group("system:authenticated")],
  },
  {
    name: "system:discovery",
    roleRef: clusterRole("system:discovery"),
    subjects: [group("system:authenticated")],
  },
  {
    name: "system:kube-controller-manager",
    roleRef: clusterRole("system:kube-controller-manager"),
    subjects: [user("system:kube-controller-manager")],
  },
  {
    name: "system:kube-dns",
    roleRef: clusterRole("system:kube-dns"),
    subjects: [account("kube-dns")],
  },
  {
    name: "system:kube-scheduler",
    roleRef: clusterRole("system:kube-scheduler"),
    subjects: [user("system:kube-scheduler")],
  },
  {
    name: "system:monitoring",
    roleRef: clusterRole("system:monitoring"),
    subjects: [group("system:monitoring")],
  },
  { name: "system:node", roleRef: clusterRole("system:node") },
  {
    name: "system:node-proxier",
    roleRef: clusterRole("system:node-proxier"),
    subjects: [user("system:kube-proxy")],
  },
  {
    name: "system:public-info-viewer",
    roleRef: clusterRole("system:public-info-viewer"),
    subjects: [group("system:authenticated"), group("system:unauthenticated")],
  },
  {
    name: "system:service-account-issuer-discovery",
    roleRef: clusterRole("system:service-account-issuer-discovery"),
    subjects: [group("system:serviceaccounts")],
  },
  {
    name: "system:volume-scheduler",
    roleRef: clusterRole("system:volume-scheduler"),
    subjects: [user("system:kube-scheduler")],
  },
  ...controllerRoles.map(({ name }) => ({
    name,
    roleRef: clusterRole(name),
    subjects: [account(name.slice("system:controller:".length))],
  })),
];

export const roleBindings: readonly BootstrapBinding[] = [
  {
    name: "system:controller:bootstrap-signer",
    namespace: "kube-public",
    roleRef: role("system:controller:bootstrap-signer"),
    subjects: [account("bootstrap-signer")],
  },
  {
    name: "system::extension-apiserver-authentication-reader",
    namespace: "kube-system",
    roleRef: role("extension-apiserver-authentication-reader"),
    subjects: [user("system:kube-controller-manager"), user("system:kube-scheduler")],
  },
  {
    name: "system::leader-locking-kube-controller-manager",
    namespace: "kube-system",
    roleRef: role("system::leader-locking-kube-controller-manager"),
    subjects: [user("system:kube-controller-manager"), account("kube-controller-manager"), account("leader-election-controller")],
  },
  {
    name: "system::leader-locking-kube-scheduler",
    namespace: "kube-system",
    roleRef: role("system::leader-locking-kube-scheduler"),
    subjects: [user("system:kube-scheduler"), account("kube-scheduler")],
  },
  {
    name: "system:controller:bootstrap-signer",
    namespace: "kube-system",
    roleRef: role("system:controller:bootstrap-signer"),
    subjects: [account("bootstrap-signer")],
  },
  {
    name: "system:controller:cloud-provider",
    namespace: "kube-system",
    roleRef: role("system:controller:cloud-provider"),
    subjects: [account("cloud-provider")],
  },
  {
    name: "system:controller:token-cleaner",
    namespace: "kube-system",
    roleRef: role("system:controller:token-cleaner"),
    subjects: [account("token-cleaner")],
  },
];
