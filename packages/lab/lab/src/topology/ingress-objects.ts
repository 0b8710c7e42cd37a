// What the lab's ingress proxy needs in the cluster: a class that Ingresses get by themselves, and leave to read and to report. Pure.
import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";

/** The service account that its certificate names. */
export const ingressAccount = { namespace: "kube-system", name: "lenj-ingress" } as const;
/** Serving this definition means that the Gateway API is wanted. */
export const gatewayDefinition = "gateways.gateway.networking.k8s.io";

const rbac = "rbac.authorization.k8s.io";
const read = ["get", "list", "watch"];
const gatewayGroup = "gateway.networking.k8s.io";

/** A lab never updates a role that it already has, so new permissions go into a new role. */
const roles = {
  "lab.lenj.dev:ingress": [
    { apiGroups: [""], resources: ["services", "secrets", "namespaces"], verbs: read },
    { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: read },
    { apiGroups: ["apiextensions.k8s.io"], resources: ["customresourcedefinitions"], verbs: read },
    { apiGroups: ["networking.k8s.io"], resources: ["ingresses", "ingressclasses"], verbs: read },
    { apiGroups: ["networking.k8s.io"], resources: ["ingresses/status"], verbs: ["update"] },
    { apiGroups: [gatewayGroup], resources: ["*"], verbs: read },
    { apiGroups: [gatewayGroup], resources: ["gatewayclasses"], verbs: ["create"] },
    { apiGroups: [gatewayGroup], resources: ["gatewayclasses/status", "gateways/status", "httproutes/status"], verbs: ["update"] },
  ],
  "lab.lenj.dev:ingress-reports": [
    { apiGroups: [""], resources: ["events"], verbs: ["create", "patch"] },
    { apiGroups: [gatewayGroup], resources: ["grpcroutes/status"], verbs: ["update"] },
  ],
  // Any project can define a policy that attaches to a Gateway, and RBAC cannot select resources by a label of their CRD.
  "lab.lenj.dev:ingress-policies": [{ apiGroups: ["*"], resources: ["*"], verbs: ["list", "watch"] }],
};

export function ingressObjects(): { resource: GroupVersionResource; object: KubeObject }[] {
  const ingressClass = {
    apiVersion: "networking.k8s.io/v1",
    kind: "IngressClass",
    metadata: { name: "lenj", annotations: { "ingressclass.kubernetes.io/is-default-class": "true" } },
    spec: { controller: "lenj.dev/ingress" },
  };
  const permissions = Object.entries(roles).flatMap(([name, rules]) => {
    const role = { apiVersion: `${rbac}/v1`, kind: "ClusterRole", metadata: { name }, rules };
    const binding = {
      apiVersion: `${rbac}/v1`,
      kind: "ClusterRoleBinding",
      metadata: { name },
      roleRef: { apiGroup: rbac, kind: "ClusterRole", name },
      subjects: [{ kind: "ServiceAccount", ...ingressAccount }],
    };
    return [
      { resource: resources.clusterRoles, object: role },
      { resource: resources.clusterRoleBindings, object: binding },
    ];
  });
  return [...permissions, { resource: resources.ingressClasses, object: ingressClass }];
}
