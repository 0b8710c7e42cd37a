// What the lab itself puts into its cluster: cluster DNS as upstream's installers do, with our dns process behind it, and a place for
// volumes. Pure.

import { type GroupVersionResource, type KubeObject, resources } from "@lenj/client";
import type { discoveryv1 } from "@lenj/proto/k8s";
import { dnsAddress } from "./addresses.js";
import type { LabConfig } from "./config.js";
import { clusterDomainOf } from "./kind-cluster.js";
import { type RangeConfig, rangesOf } from "./ranges.js";

const labels = { "k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS" };
const namespace = "kube-system";

/** Objects to create where they do not exist yet, in order. */
export function clusterObjects(config: RangeConfig = {}): { resource: GroupVersionResource; object: KubeObject }[] {
  return [
    { resource: resources.services, object: dnsService(rangesOf(config).dns) },
    { resource: resources.endpointSlices, object: dnsEndpointSlice() },
    ...policyRoles.flatMap(({ name, rules }) => [
      { resource: resources.clusterRoles, object: object("rbac.authorization.k8s.io/v1", "ClusterRole", { name }, { rules }) },
      { resource: resources.clusterRoleBindings, object: policyRoleBinding(name) },
    ]),
    { resource: resources.clusterRoles, object: dnsRole() },
    { resource: resources.clusterRoleBindings, object: dnsRoleBinding() },
    { resource: resources.storageClasses, object: storageClass() },
  ];
}

/** For claims that name no class: the controller-manager makes their volumes. */
function storageClass(): KubeObject {
  return object(
    "storage.k8s.io/v1",
    "StorageClass",
    { name: "standard", annotations: { "storageclass.kubernetes.io/is-default-class": "true" } },
    { provisioner: "lenj.dev/folder", reclaimPolicy: "Delete", volumeBindingMode: "Immediate", allowVolumeExpansion: true },
  );
}

/** Calico, for one, reads the pod subnet here, and otherwise chooses its own. */
export function kubeadmObjects(config: LabConfig): ReturnType<typeof clusterObjects> {
  const { pods, services } = rangesOf(config);
  const ClusterConfiguration = `apiVersion: kubeadm.k8s.io/v1beta4
clusterName: ${config.kind?.name ?? "lenj"}
kind: ClusterConfiguration
networking:
  dnsDomain: ${clusterDomainOf(config)}
  podSubnet: ${pods.join()}
  serviceSubnet: ${services.join()}
`;
  const configMap = object("v1", "ConfigMap", { name: "kubeadm-config", namespace }, { data: { ClusterConfiguration } });
  return [{ resource: resources.configMaps, object: configMap }];
}

/** Only Lenj's kubelet acts on these parameters. Upstream's would silently mount a plain directory. */
export function upstreamKubeletObjects(): ReturnType<typeof clusterObjects> {
  const [group, version, name] = ["admissionregistration.k8s.io", "v1", "storage-parameters.lab.lenj.dev"];
  const entry = (resource: string, kind: string, spec: object): ReturnType<typeof clusterObjects>[number] => ({
    resource: { group, version, resource },
    object: object(`${group}/${version}`, kind, { name }, { spec }),
  });
  const rule = { apiGroups: ["storage.k8s.io"], apiVersions: ["v1"], operations: ["CREATE"], resources: ["storageclasses"] };
  return [
    entry("validatingadmissionpolicies", "ValidatingAdmissionPolicy", {
      matchConstraints: { resourceRules: [rule] },
      matchConditions: [{ name: "own", expression: "object.provisioner in ['lenj.dev/folder', 'rancher.io/local-path']" }],
      validations: ["limitCapacity", "volatile"].map((parameter) => ({
        expression: `object.?parameters.?${parameter}.orValue('') != 'true'`,
        message: `the parameter ${parameter} needs Lenj's kubelet, but this lab runs upstream's`,
      })),
    }),
    entry("validatingadmissionpolicybindings", "ValidatingAdmissionPolicyBinding", { policyName: name, validationActions: ["Deny"] }),
  ];
}

const watch = ["list", "watch"];
/** What the proxy needs to hold pods to policies; upstream's leaves that to others, so its role does not have it. */
const policyRoles = [
  {
    name: "lab.lenj.dev:network-policies",
    rules: [
      { apiGroups: [""], resources: ["pods", "namespaces"], verbs: watch },
      { apiGroups: ["networking.k8s.io"], resources: ["networkpolicies"], verbs: watch },
    ],
  },
  {
    name: "lab.lenj.dev:cluster-network-policies",
    rules: [
      { apiGroups: ["apiextensions.k8s.io"], resources: ["customresourcedefinitions"], verbs: watch },
      { apiGroups: ["policy.networking.k8s.io"], resources: ["clusternetworkpolicies"], verbs: watch },
    ],
  },
];

function policyRoleBinding(name: string): KubeObject {
  return object(
    "rbac.authorization.k8s.io/v1",
    "ClusterRoleBinding",
    { name },
    {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name },
      subjects: [{ kind: "User", apiGroup: "rbac.authorization.k8s.io", name: "system:kube-proxy" }],
    },
  );
}

function dnsService(clusterIP: string): KubeObject {
  const ports = [
    { name: "dns", port: 53, protocol: "UDP", targetPort: 53 },
    { name: "dns-tcp", port: 53, protocol: "TCP", targetPort: 53 },
    { name: "metrics", port: 9153, protocol: "TCP", targetPort: 9153 },
  ];
  // No selector: the dns process is on a host of the fabric, not in a pod.
  return object("v1", "Service", { name: "kube-dns", namespace, labels }, { spec: { clusterIP, ports } });
}

/** `areReady`: of each replica, whether it answers. */
export function dnsEndpoints(areReady: readonly boolean[]): discoveryv1.Endpoint[] {
  return areReady.map((ready, position) => ({
    addresses: [dnsAddress(position + 1)],
    conditions: { ready, serving: ready, terminating: false },
  }));
}

export const dnsSlice = { namespace, name: "kube-dns-lab" } as const;

function dnsEndpointSlice(): KubeObject {
  return object(
    "discovery.k8s.io/v1",
    "EndpointSlice",
    {
      ...dnsSlice,
      labels: { "kubernetes.io/service-name": "kube-dns", "endpointslice.kubernetes.io/managed-by": "lab.lenj.dev" },
    },
    {
      addressType: "IPv4",
      ports: [
        { name: "dns", port: 53, protocol: "UDP" },
        { name: "dns-tcp", port: 53, protocol: "TCP" },
        { name: "metrics", port: 9153, protocol: "TCP" },
      ],
      endpoints: dnsEndpoints([true]),
    },
  );
}

function dnsRole(): KubeObject {
  return object(
    "rbac.authorization.k8s.io/v1",
    "ClusterRole",
    { name: "system:coredns" },
    {
      rules: [
        { apiGroups: [""], resources: ["endpoints", "services", "pods", "namespaces", "nodes"], verbs: ["list", "watch"] },
        { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["list", "watch"] },
      ],
    },
  );
}

function dnsRoleBinding(): KubeObject {
  return object(
    "rbac.authorization.k8s.io/v1",
    "ClusterRoleBinding",
    { name: "system:coredns" },
    {
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "system:coredns" },
      subjects: [{ kind: "ServiceAccount", name: "coredns", namespace }],
    },
  );
}

function object(
  apiVersion: string,
  kind: string,
  metadata: NonNullable<KubeObject["metadata"]>,
  rest: Record<string, unknown>,
): KubeObject {
  return { apiVersion, kind, metadata, ...rest };
}
