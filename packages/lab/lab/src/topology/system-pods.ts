// The objects by which a lab's components appear in kube-system, with kubeadm's names and labels. Pure.
import { type KubeObject, resources } from "@lenj/client";
import { componentAnnotation, systemImagePrefix } from "@lenj/kubelet/system-pods";
import { groupLabel } from "@lenj/node-autoscaler/groups";
import type { corev1 } from "@lenj/proto/k8s";
import { remoteHostLabel } from "../remote-hosts/link.js";
import { dnsMetricsPort, dnsReplicasOf } from "./addresses.js";
import type { clusterObjects } from "./cluster-objects.js";
import type { LabConfig } from "./config.js";
import { clusterDomainOf, controlPlaneRole } from "./kind-cluster.js";
import { controlPlaneNodesOf } from "./nodes.js";
import type { ProcessKind, ProcessSpec } from "./spec.js";

const namespace = "kube-system";
export const dnsDeployment = { namespace, name: "coredns" } as const;

const upstreamNames: Readonly<Partial<Record<ProcessKind, string>>> = {
  store: "etcd",
  apiserver: "kube-apiserver",
  scheduler: "kube-scheduler",
  "controller-manager": "kube-controller-manager",
};

const positionOf = (spec: ProcessSpec, processes: readonly ProcessSpec[]): number =>
  processes.filter(({ kind }) => kind === spec.kind).indexOf(spec);

/** The control plane's processes that appear to run on a node. */
function componentsOn(node: string, processes: readonly ProcessSpec[], config: LabConfig): ProcessSpec[] {
  const nodes = controlPlaneNodesOf(config);
  return processes.filter((spec) => spec.kind in upstreamNames && nodes[positionOf(spec, processes) % nodes.length]?.name === node);
}

/** The program is the one that is installed, whatever its version. */
const containerOf = (name: string, kind: ProcessKind): corev1.Container => ({
  name,
  image: `${systemImagePrefix}${kind}:builtin`,
  imagePullPolicy: "Never",
  command: [`lenj-${kind}`],
});

/** The static pods of a node. Replicas take turns among the control plane nodes, and a node's second store is "etcd-2". */
export function staticPodsOf(node: string, processes: readonly ProcessSpec[], config: LabConfig): corev1.Pod[] {
  const nodes = controlPlaneNodesOf(config);
  return componentsOn(node, processes, config).flatMap((spec): corev1.Pod[] => {
    const [component = "", position] = [upstreamNames[spec.kind], positionOf(spec, processes)];
    const own = containerOf(component, spec.kind);
    const container =
      spec.program === undefined
        ? { ...own, command: [...(own.command ?? []), ...spec.args] }
        : { ...own, image: `localhost/${component}:replaced`, command: [spec.program, ...spec.args] };
    return [
      {
        metadata: {
          namespace,
          name: position < nodes.length ? component : `${component}-${position + 1}`,
          labels: { component, tier: "control-plane" },
          annotations: { [componentAnnotation]: spec.name },
        },
        spec: { containers: [container], hostNetwork: true, restartPolicy: "Always", priorityClassName: "system-node-critical" },
      },
    ];
  });
}

/** The first is removed last: while it exists, the others may. */
export function systemPodObjects(config: LabConfig): ReturnType<typeof clusterObjects> {
  const metadata = { namespace, name: "lab.lenj.dev:coredns" };
  const rules = [
    { apiGroups: [""], resources: ["configmaps"], resourceNames: ["coredns"], verbs: ["list", "watch"] },
    { apiGroups: ["", "events.k8s.io"], resources: ["events"], verbs: ["create", "patch", "update"] },
  ];
  const binding = {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: metadata.name },
    subjects: [{ kind: "ServiceAccount", ...dnsDeployment }],
  };
  const rbac = (kind: string, rest: object): KubeObject => ({ apiVersion: "rbac.authorization.k8s.io/v1", kind, metadata, ...rest });
  const core = (kind: string, name: string, rest = {}): KubeObject => ({ apiVersion: "v1", kind, metadata: { namespace, name }, ...rest });
  return [
    { resource: resources.roles, object: rbac("Role", { rules }) },
    { resource: resources.roleBindings, object: rbac("RoleBinding", binding) },
    {
      resource: resources.configMaps,
      object: core("ConfigMap", "coredns", { data: { Corefile: formatCorefile(clusterDomainOf(config)) } }),
    },
    { resource: resources.serviceAccounts, object: core("ServiceAccount", "coredns") },
    ...(config.lacksServiceProxy ? [] : [{ resource: resources.serviceAccounts, object: core("ServiceAccount", "kube-proxy") }]),
    { resource: resources.deployments, object: dnsWorkload(config) },
    ...(config.lacksServiceProxy ? [] : [{ resource: resources.daemonSets, object: proxyWorkload() }]),
  ];
}

/** Fake nodes have no proxy, and the kubelet of a remote node cannot reach the supervisor. */
function onOwnNodes(...otherLabels: string[]): corev1.Affinity {
  const matchExpressions = ["lenj.dev/fake", remoteHostLabel, ...otherLabels].map((key) => ({ key, operator: "DoesNotExist" as const }));
  return { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } } };
}

function workload(kind: string, name: string, app: string, component: ProcessKind, pod: object, spec: object): KubeObject {
  const labels = { "k8s-app": app };
  const template = {
    metadata: { labels, annotations: { [componentAnnotation]: component } },
    spec: { serviceAccountName: name, automountServiceAccountToken: false, ...pod },
  };
  const rest = { spec: { ...spec, selector: { matchLabels: labels }, template } };
  return { apiVersion: "apps/v1", kind, metadata: { namespace, name, labels }, ...rest };
}

function dnsWorkload(config: LabConfig): KubeObject {
  const ports = [
    { name: "dns", containerPort: 53, protocol: "UDP" },
    { name: "dns-tcp", containerPort: 53, protocol: "TCP" },
    { name: "metrics", containerPort: dnsMetricsPort, protocol: "TCP" },
  ];
  const pod = {
    containers: [{ ...containerOf("coredns", "dns"), ports }],
    dnsPolicy: "Default",
    priorityClassName: "system-cluster-critical",
    // It must neither grow a node group nor keep one from shrinking.
    affinity: onOwnNodes(groupLabel),
    tolerations: [
      { key: "CriticalAddonsOnly", operator: "Exists" },
      { key: controlPlaneRole, effect: "NoSchedule" },
    ],
  };
  // There is no spare server for a further pod.
  const strategy = { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } };
  return workload("Deployment", "coredns", "kube-dns", "dns", pod, { replicas: dnsReplicasOf(config), strategy });
}

function proxyWorkload(): KubeObject {
  const pod = {
    containers: [containerOf("kube-proxy", "proxy")],
    hostNetwork: true,
    priorityClassName: "system-node-critical",
    affinity: onOwnNodes(),
    tolerations: [{ operator: "Exists" }],
  };
  return workload("DaemonSet", "kube-proxy", "kube-proxy", "proxy", pod, {});
}

/** Scripts edit it with patterns that expect kubeadm's lines and indentation. */
const formatCorefile = (domain: string): string => `.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes ${domain} in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :${dnsMetricsPort}
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success ${domain}
       disable denial ${domain}
    }
    loop
    reload
    loadbalance
}
`;
