// A small valid object of each kind, with changes that a client might make to it.

import { merge } from "../merge.js";
import { type Fields, post, type Request } from "../scenario.js";

export interface Kind {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly isClusterScoped?: true;
  readonly base: Fields;
  /** Merge patches. Some are invalid, or change an immutable field. */
  readonly changes: readonly Fields[];
  /** Present if the kind has the subresource. */
  readonly status?: Fields;
  /** Field selectors of its own. */
  readonly fields?: readonly string[];
}

export const labels = { app: "web" };
export const container = { name: "main", image: "web:1" };
export const podSpec = { containers: [container], nodeSelector: { twin: "$ns" } };
export const claimSpec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
export const withImage = (image: string): Fields => ({ spec: { template: { spec: { containers: [{ ...container, image }] } } } });

export const external = { type: "ExternalName", externalName: "example.com" };

const selector = { matchLabels: labels };
const template = { metadata: { labels }, spec: podSpec };
const jobSpec = { template: merge(template, { spec: { restartPolicy: "Never" } }) };
export const specs = (...changes: readonly Fields[]): Fields[] => changes.map((spec) => ({ spec }));
const workloadChanges = [withImage("web:2"), ...specs({ minReadySeconds: 5 }, { selector: { matchLabels: { app: "other" } } })];
const scalable = { changes: [...workloadChanges, ...specs({ replicas: 3 }, { replicas: -1 })], status: { replicas: 2, readyReplicas: 1 } };
export const conditions = [{ type: "Checked", status: "True", reason: "Test", message: "m", lastTransitionTime: "2020-01-01T00:00:00Z" }];
const rules = [{ apiGroups: [""], resources: ["pods"], verbs: ["get"] }];

export function kindOf(apiVersion: string, kind: string, rest: Omit<Kind, "apiVersion" | "kind" | "plural">): Kind {
  const plural = kind === "Endpoints" ? "endpoints" : `${kind.toLowerCase().replace(/y$/, "ie").replace(/s$/, "se")}s`;
  return { apiVersion, kind, plural, ...rest };
}

export const kinds = {
  configMap: kindOf("v1", "ConfigMap", {
    base: { data: { a: "1" } },
    changes: [{ data: { a: "2" } }, { data: null }, { immutable: true }],
  }),
  secret: kindOf("v1", "Secret", {
    base: { stringData: { a: "1" } },
    changes: [{ stringData: { b: "2" } }, { type: "example.com/other" }, { immutable: true }],
    fields: ["type=Opaque"],
  }),
  pod: kindOf("v1", "Pod", {
    base: { spec: podSpec },
    changes: specs({ containers: [{ ...container, image: "web:2" }] }, { activeDeadlineSeconds: 900 }, { nodeName: "$ns-a" }),
    status: { phase: "Running", conditions },
    fields: ["spec.nodeName=", "spec.host=a", "spec.hostNetwork=false", "status.phase!=Running", "status.podIP=", "status.podIPs="],
  }),
  service: kindOf("v1", "Service", {
    base: { spec: { selector: labels, ports: [{ port: 80 }] } },
    changes: specs(
      ...["NodePort", "ClusterIP", "LoadBalancer"].map((type) => ({ type })),
      external,
      { clusterIP: "None" },
      { sessionAffinity: "ClientIP" },
      { externalTrafficPolicy: "Local" },
    ),
    status: { conditions },
    fields: ["spec.type=ClusterIP", "spec.clusterIP!=None"],
  }),
  endpoints: kindOf("v1", "Endpoints", {
    base: { subsets: [{ addresses: [{ ip: "192.0.2.1" }], ports: [{ port: 80 }] }] },
    changes: [{ subsets: null }, { subsets: [{ notReadyAddresses: [{ ip: "192.0.2.2" }], ports: [{ port: 81 }] }] }],
  }),
  serviceAccount: kindOf("v1", "ServiceAccount", {
    base: {},
    changes: [{ automountServiceAccountToken: false }, { secrets: [{ name: "s" }] }],
  }),
  claim: kindOf("v1", "PersistentVolumeClaim", {
    base: { spec: claimSpec },
    changes: specs({ resources: { requests: { storage: "2Gi" } } }, { volumeName: "$ns-a" }, { storageClassName: "$ns-a" }),
    status: { phase: "Bound", capacity: { storage: "1Gi" } },
  }),
  volume: kindOf("v1", "PersistentVolume", {
    isClusterScoped: true,
    base: { spec: { accessModes: ["ReadWriteOnce"], capacity: { storage: "1Gi" }, csi: { driver: "example.com", volumeHandle: "$ns" } } },
    changes: specs({ capacity: { storage: "2Gi" } }, { volumeMode: "Block" }, { claimRef: { namespace: "$ns", name: "a" } }),
    status: { phase: "Available" },
  }),
  node: kindOf("v1", "Node", {
    isClusterScoped: true,
    base: { metadata: { labels: { twin: "$ns" } } },
    changes: specs({ unschedulable: true }, { providerID: "a" }, { providerID: "b" }, { taints: [{ key: "k", effect: "NoExecute" }] }),
    status: { capacity: { cpu: "2" }, conditions },
    fields: ["spec.unschedulable=false"],
  }),
  quota: kindOf("v1", "ResourceQuota", {
    base: { spec: { hard: { pods: "2" } } },
    changes: specs({ hard: { pods: "3" } }, { scopes: ["BestEffort"] }),
    status: { used: { pods: "1" } },
  }),
  limitRange: kindOf("v1", "LimitRange", {
    base: { spec: { limits: [{ type: "Container", max: { cpu: "1" } }] } },
    changes: specs({ limits: [{ type: "Pod", min: { memory: "1Mi" } }] }),
  }),
  podTemplate: kindOf("v1", "PodTemplate", { base: { template }, changes: [{ template: { spec: { hostname: "h" } } }] }),
  replicationController: kindOf("v1", "ReplicationController", {
    ...scalable,
    base: { spec: { replicas: 2, template } },
    changes: [withImage("web:2"), ...specs({ replicas: 3 }, { selector: { app: "other" } })],
    fields: ["status.replicas=0"],
  }),
  deployment: kindOf("apps/v1", "Deployment", { ...scalable, base: { spec: { replicas: 2, selector, template } } }),
  replicaSet: kindOf("apps/v1", "ReplicaSet", {
    ...scalable,
    fields: ["status.replicas=0"],
    base: { spec: { replicas: 2, selector, template } },
  }),
  statefulSet: kindOf("apps/v1", "StatefulSet", { ...scalable, base: { spec: { replicas: 2, selector, template, serviceName: "a" } } }),
  daemonSet: kindOf("apps/v1", "DaemonSet", {
    base: { spec: { selector, template } },
    changes: workloadChanges,
    status: { numberReady: 1 },
  }),
  revision: kindOf("apps/v1", "ControllerRevision", {
    base: { revision: 1, data: { a: 1 } },
    changes: [{ revision: 2 }, { data: { a: 2 } }],
  }),
  job: kindOf("batch/v1", "Job", {
    base: { spec: jobSpec },
    changes: [withImage("web:2"), ...specs({ suspend: true }, { parallelism: 2 }, { completions: 2 })],
    status: { active: 1 },
    fields: ["status.successful=0"],
  }),
  cronJob: kindOf("batch/v1", "CronJob", {
    base: { spec: { schedule: "0 0 1 1 *", timeZone: "UTC", jobTemplate: { spec: jobSpec } } },
    changes: specs({ suspend: true }, { schedule: "never" }, { concurrencyPolicy: "Forbid" }),
    status: { lastScheduleTime: "2020-01-01T00:00:00Z" },
  }),
  budget: kindOf("policy/v1", "PodDisruptionBudget", {
    base: { spec: { selector, minAvailable: 1 } },
    changes: specs({ minAvailable: "50%" }, { maxUnavailable: 1 }),
    status: { disruptionsAllowed: 1, observedGeneration: 1 },
  }),
  autoscaler: kindOf("autoscaling/v2", "HorizontalPodAutoscaler", {
    base: { spec: { scaleTargetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "a" }, maxReplicas: 3 } },
    changes: specs({ minReplicas: 2 }, { minReplicas: 4 }, { behavior: { scaleUp: { stabilizationWindowSeconds: 5 } } }),
    status: { desiredReplicas: 2 },
  }),
  ingress: kindOf("networking.k8s.io/v1", "Ingress", {
    base: { spec: { defaultBackend: { service: { name: "a", port: { number: 80 } } } } },
    changes: specs({ ingressClassName: "a" }, { defaultBackend: null }),
    status: { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } },
  }),
  networkPolicy: kindOf("networking.k8s.io/v1", "NetworkPolicy", {
    base: { spec: { podSelector: selector } },
    changes: specs({ egress: [{ ports: [{ port: 53 }] }] }),
  }),
  endpointSlice: kindOf("discovery.k8s.io/v1", "EndpointSlice", {
    base: { addressType: "IPv4", endpoints: [{ addresses: ["192.0.2.1"] }] },
    changes: [{ addressType: "IPv6" }, { ports: [{ port: 80 }] }],
  }),
  lease: kindOf("coordination.k8s.io/v1", "Lease", {
    base: { spec: { holderIdentity: "a" } },
    changes: specs({ leaseDurationSeconds: 0 }, { holderIdentity: "b" }),
  }),
  event: kindOf("v1", "Event", {
    base: { involvedObject: { kind: "Pod", namespace: "$ns", name: "a" }, reason: "Test", type: "Normal" },
    changes: [{ count: 2 }, { message: "m" }],
    fields: ["involvedObject.name=a", "involvedObject.uid=", "reason=Test", "source=", "reportingComponent=", "type!=Warning"],
  }),
  role: kindOf("rbac.authorization.k8s.io/v1", "Role", { base: { rules }, changes: [{ rules: null }] }),
  roleBinding: kindOf("rbac.authorization.k8s.io/v1", "RoleBinding", {
    base: { roleRef: { kind: "Role", name: "a" }, subjects: [{ kind: "User", name: "$ns-user" }] },
    changes: [{ roleRef: { name: "b" } }, { subjects: [{ kind: "ServiceAccount", name: "default" }] }],
  }),
  clusterRole: kindOf("rbac.authorization.k8s.io/v1", "ClusterRole", {
    isClusterScoped: true,
    base: { rules },
    changes: [{ rules: null }],
  }),
  storageClass: kindOf("storage.k8s.io/v1", "StorageClass", {
    isClusterScoped: true,
    base: { provisioner: "example.com/none" },
    changes: [{ allowVolumeExpansion: true }, { reclaimPolicy: "Retain" }],
  }),
  priorityClass: kindOf("scheduling.k8s.io/v1", "PriorityClass", {
    isClusterScoped: true,
    base: { value: 10 },
    changes: [{ value: 11 }, { description: "d" }],
  }),
};

export function collectionOf({ apiVersion, plural, isClusterScoped }: Kind): string {
  return `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion}${isClusterScoped ? "" : "/namespaces/$ns"}/${plural}`;
}

export const nameOf = (kind: Kind, name = "a"): string => (kind.isClusterScoped ? `$ns-${name}` : name);
export const pathOf = (kind: Kind, name = "a"): string => `${collectionOf(kind)}/${nameOf(kind, name)}`;

export function objectOf(kind: Kind, name = "a", ...patches: readonly Fields[]): Fields {
  return [kind.base, ...patches].reduce(merge, { apiVersion: kind.apiVersion, kind: kind.kind, metadata: { name: nameOf(kind, name) } });
}

export const create = (kind: Kind, name = "a", ...patches: readonly Fields[]): Request =>
  post(collectionOf(kind), objectOf(kind, name, ...patches));

export function ownerOf(kind: Kind, name = "a"): Fields {
  return { apiVersion: kind.apiVersion, kind: kind.kind, name: nameOf(kind, name), uid: `$uid(${pathOf(kind, name)})` };
}
