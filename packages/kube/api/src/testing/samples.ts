// The least that each kind takes: for tests of what all kinds have in common.
export interface Sample {
  /** The object without kind, apiVersion and metadata. */
  readonly object: Readonly<Record<string, unknown>>;
  /** Merged into it, a change of what is wanted; absent: nothing may change. */
  readonly change?: Readonly<Record<string, unknown>>;
  /** Of kinds whose status has an endpoint of its own; empty where the server itself keeps it. */
  readonly status?: Readonly<Record<string, unknown>>;
  /** Default: "sample". */
  readonly name?: string;
}

const labels = { app: "sample" };
const selector = { matchLabels: labels };
const containers = [{ name: "c", image: "i" }];
const template = { metadata: { labels }, spec: { containers } };
const jobTemplate = { metadata: { labels }, spec: { containers, restartPolicy: "Never" } };
const condition = { type: "Sample", status: "True", reason: "Sample", message: "m", lastTransitionTime: "2026-01-01T00:00:00Z" };
const conditions = [condition];
const one = { replicas: 1 };
const capacity = { storage: "1Gi" };
const subject = { kind: "User", name: "u", apiGroup: "rbac.authorization.k8s.io" };
const rules = [{ verbs: ["get"], apiGroups: [""], resources: ["pods"] }];
const writeRule = { apiGroups: [""], apiVersions: ["v1"], resources: ["pods"], operations: ["CREATE"] };
const webhook = { name: "a.example.com", clientConfig: { url: "https://a.example" }, sideEffects: "None", admissionReviewVersions: ["v1"] };
const webhooks = [{ ...webhook, rules: [writeRule] }];
const changedWebhooks = [{ ...webhook, rules: [writeRule], timeoutSeconds: 5 }];
const matchConstraints = { resourceRules: [writeRule] };
const mutation = { patchType: "JSONPatch", jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/metadata/labels', value: {}}]" } };
const scaleTargetRef = { apiVersion: "apps/v1", kind: "Deployment", name: "web" };
const structural = { openAPIV3Schema: { type: "object" } };
const version = { name: "v1", served: true, storage: true, schema: structural };
const names = { plural: "samples", singular: "sample", kind: "Sample", listKind: "SampleList" };
const flowSubjects = [{ kind: "User", user: { name: "a" } }];
const resourceRules = [{ verbs: ["get"], apiGroups: ["*"], resources: ["*"], namespaces: ["*"] }];
const request = { name: "r", exactly: { deviceClassName: "a.example.com" } };

/** CN=sample. */
const signingRequest = [
  "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0KTUlITE1ITUNBUUF3RVRFUE1BMEdBMVVFQXd3R2MyRnRjR3hsTUZrd0V3WUhLb1pJemowQ0FR",
  "WUlLb1pJemowRApBUWNEUWdBRWkrb0g4SUNaRDZnYmdDQXNTcmhCTXVsNGVoZHZqM1R6TXBzekh2SnhBYTVFLyszb0FDN2RLTVJVCkZJQ3RoZkI4Qjl6a1NN",
  "NEp3enB6TCtaeExpVFZFS0FBTUFvR0NDcUdTTTQ5QkFNQ0EwZ0FNRVVDSUF2RXdUbksKV0dpTExkVHhiTXc3MHNmWGJ4OFE5VmQ5a05NeU1aR1JQaXRQQWlF",
  "QTByYXB0QThkMTE3ZnNMK3ByOEcvcnRmdApGRXg1aldJMzZlYWhsay9GbkVBPQotLS0tLUVORCBDRVJUSUZJQ0FURSBSRVFVRVNULS0tLS0K",
].join("");

/** By `kind.group/version`. */
export const samples: Readonly<Record<string, Sample>> = {
  "ConfigMap./v1": { object: { data: { a: "b" } }, change: { data: { a: "c" } } },
  "Endpoints./v1": { object: { subsets: [{ addresses: [{ ip: "10.1.2.3" }], ports: [{ port: 80 }] }] }, change: { subsets: null } },
  "Event./v1": { object: { involvedObject: { namespace: "default" }, message: "a" }, change: { message: "b" } },
  "LimitRange./v1": { object: { spec: { limits: [{ type: "Container", default: { cpu: "1" } }] } }, change: { spec: { limits: [] } } },
  "Namespace./v1": { object: {}, status: { phase: "Active", conditions } },
  "Node./v1": { object: {}, change: { spec: { unschedulable: true } }, status: { capacity: { cpu: "1" }, conditions } },
  "PersistentVolumeClaim./v1": {
    object: { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: capacity } } },
    change: { spec: { volumeName: "v" } },
    status: { phase: "Bound" },
  },
  "PersistentVolume./v1": {
    object: { spec: { accessModes: ["ReadWriteOnce"], capacity, hostPath: { path: "/a" } } },
    change: { spec: { persistentVolumeReclaimPolicy: "Delete" } },
    status: { phase: "Available", message: "sample" },
  },
  "Pod./v1": { object: { spec: { containers } }, change: { spec: { activeDeadlineSeconds: 5 } }, status: { phase: "Running" } },
  "PodTemplate./v1": { object: { template }, change: { template: { metadata: { labels: { b: "c" } } } } },
  "ReplicationController./v1": { object: { spec: { selector: labels, template } }, change: { spec: { replicas: 2 } }, status: one },
  "ResourceQuota./v1": {
    object: { spec: { hard: { secrets: "100" } } },
    change: { spec: { hard: { secrets: "200" } } },
    status: { used: { secrets: "0" } },
  },
  "Secret./v1": { object: { data: { a: "YQ==" } }, change: { data: { a: "Yg==" } } },
  "ServiceAccount./v1": { object: {}, change: { automountServiceAccountToken: false } },
  "Service./v1": {
    object: { spec: { clusterIP: "None", ports: [{ port: 80 }] } },
    change: { spec: { publishNotReadyAddresses: true } },
    status: { conditions },
  },
  "MutatingAdmissionPolicy.admissionregistration.k8s.io/v1": {
    object: { spec: { matchConstraints, reinvocationPolicy: "Never", mutations: [mutation] } },
    change: { spec: { failurePolicy: "Ignore" } },
  },
  "MutatingAdmissionPolicyBinding.admissionregistration.k8s.io/v1": {
    object: { spec: { policyName: "a" } },
    change: { spec: { policyName: "b" } },
  },
  "MutatingWebhookConfiguration.admissionregistration.k8s.io/v1": { object: { webhooks }, change: { webhooks: changedWebhooks } },
  "ValidatingAdmissionPolicy.admissionregistration.k8s.io/v1": {
    object: { spec: { matchConstraints, validations: [{ expression: "true" }] } },
    change: { spec: { failurePolicy: "Ignore" } },
    status: { conditions },
  },
  "ValidatingAdmissionPolicyBinding.admissionregistration.k8s.io/v1": {
    object: { spec: { policyName: "a", validationActions: ["Deny"] } },
    change: { spec: { validationActions: ["Warn"] } },
  },
  "ValidatingWebhookConfiguration.admissionregistration.k8s.io/v1": { object: { webhooks }, change: { webhooks: changedWebhooks } },
  "CustomResourceDefinition.apiextensions.k8s.io/v1": {
    name: "samples.example.com",
    object: { spec: { group: "example.com", scope: "Namespaced", names, versions: [version] } },
    change: { spec: { names: { ...names, shortNames: ["sm"] } } },
    status: {},
  },
  "APIService.apiregistration.k8s.io/v1": {
    name: "v1.example.com",
    object: {
      spec: { group: "example.com", version: "v1", groupPriorityMinimum: 1, versionPriority: 1, service: { namespace: "a", name: "b" } },
    },
    change: { spec: { versionPriority: 2 } },
    status: {},
  },
  "ControllerRevision.apps/v1": { object: { revision: 1, data: { a: "b" } }, change: { revision: 2 } },
  "DaemonSet.apps/v1": {
    object: { spec: { selector, template } },
    change: { spec: { minReadySeconds: 1 } },
    status: { currentNumberScheduled: 1, desiredNumberScheduled: 1, numberMisscheduled: 0, numberReady: 0 },
  },
  "Deployment.apps/v1": { object: { spec: { selector, template } }, change: { spec: { replicas: 2 } }, status: one },
  "ReplicaSet.apps/v1": { object: { spec: { selector, template } }, change: { spec: { replicas: 2 } }, status: one },
  "StatefulSet.apps/v1": { object: { spec: { selector, template, serviceName: "s" } }, change: { spec: { replicas: 2 } }, status: one },
  "HorizontalPodAutoscaler.autoscaling/v1": {
    object: { spec: { scaleTargetRef, maxReplicas: 2 } },
    change: { spec: { maxReplicas: 3 } },
    status: { currentReplicas: 1, desiredReplicas: 1 },
  },
  "HorizontalPodAutoscaler.autoscaling/v2": {
    object: { spec: { scaleTargetRef, maxReplicas: 2 } },
    change: { spec: { maxReplicas: 3 } },
    status: { currentReplicas: 1, desiredReplicas: 1 },
  },
  "CronJob.batch/v1": {
    object: { spec: { schedule: "0 0 * * *", jobTemplate: { spec: { template: jobTemplate } } } },
    change: { spec: { suspend: true } },
    status: { lastScheduleTime: "2026-01-01T00:00:00Z" },
  },
  "Job.batch/v1": {
    object: { spec: { template: jobTemplate } },
    change: { spec: { suspend: true } },
    status: { startTime: "2026-01-01T00:00:00Z", active: 1 },
  },
  "Lease.coordination.k8s.io/v1": { object: { spec: { holderIdentity: "a" } }, change: { spec: { holderIdentity: "b" } } },
  "EndpointSlice.discovery.k8s.io/v1": {
    object: { addressType: "IPv4", endpoints: [{ addresses: ["10.1.2.3"] }], ports: [{ port: 80, name: "" }] },
    change: { endpoints: [] },
  },
  "Event.events.k8s.io/v1": {
    object: {
      eventTime: "2026-01-01T00:00:00.000000Z",
      reportingController: "a.example/b",
      reportingInstance: "c",
      action: "Act",
      reason: "Because",
      type: "Normal",
      regarding: { namespace: "default", kind: "Pod", name: "p" },
    },
  },
  "FlowSchema.flowcontrol.apiserver.k8s.io/v1": {
    object: {
      spec: { matchingPrecedence: 9, priorityLevelConfiguration: { name: "p" }, rules: [{ subjects: flowSubjects, resourceRules }] },
    },
    change: { spec: { matchingPrecedence: 10 } },
    status: { conditions },
  },
  "PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io/v1": {
    object: { spec: { type: "Limited", limited: { nominalConcurrencyShares: 1, limitResponse: { type: "Reject" } } } },
    change: { spec: { limited: { nominalConcurrencyShares: 2 } } },
    status: { conditions },
  },
  "IngressClass.networking.k8s.io/v1": {
    object: { spec: { controller: "a.example/b" } },
    change: { spec: { parameters: { kind: "A", name: "a" } } },
  },
  "Ingress.networking.k8s.io/v1": {
    object: { spec: { defaultBackend: { service: { name: "s", port: { number: 80 } } } } },
    change: { spec: { ingressClassName: "c" } },
    status: { loadBalancer: { ingress: [{ ip: "10.1.2.3" }] } },
  },
  "IPAddress.networking.k8s.io/v1": {
    name: "10.1.2.3",
    object: { spec: { parentRef: { resource: "services", namespace: "a", name: "b" } } },
  },
  "NetworkPolicy.networking.k8s.io/v1": { object: { spec: { podSelector: {} } }, change: { spec: { policyTypes: ["Egress"] } } },
  "ServiceCIDR.networking.k8s.io/v1": { object: { spec: { cidrs: ["10.9.0.0/16"] } }, status: { conditions } },
  "StorageVersionMigration.storagemigration.k8s.io/v1beta1": {
    object: { spec: { resource: { group: "", resource: "secrets" } } },
    status: { conditions },
  },
  "RuntimeClass.node.k8s.io/v1": { object: { handler: "h" }, change: { overhead: { podFixed: { cpu: "1m" } } } },
  "PodDisruptionBudget.policy/v1": {
    object: { spec: { selector, minAvailable: 1 } },
    change: { spec: { minAvailable: 2 } },
    status: { disruptionsAllowed: 1, currentHealthy: 1, desiredHealthy: 1, expectedPods: 1 },
  },
  "ClusterRoleBinding.rbac.authorization.k8s.io/v1": {
    object: { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "r" }, subjects: [subject] },
    change: { subjects: [] },
  },
  "ClusterRole.rbac.authorization.k8s.io/v1": { object: { rules }, change: { rules: [] } },
  "RoleBinding.rbac.authorization.k8s.io/v1": {
    object: { roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "Role", name: "r" }, subjects: [subject] },
    change: { subjects: [] },
  },
  "Role.rbac.authorization.k8s.io/v1": { object: { rules }, change: { rules: [] } },
  "DeviceClass.resource.k8s.io/v1": {
    object: { spec: { selectors: [{ cel: { expression: "true" } }] } },
    change: { spec: { selectors: [{ cel: { expression: "false" } }] } },
  },
  "ResourceClaim.resource.k8s.io/v1": {
    object: { spec: { devices: { requests: [request] } } },
    status: {},
  },
  "ResourceClaimTemplate.resource.k8s.io/v1": { object: { spec: { spec: { devices: { requests: [request] } } } } },
  "ResourceSlice.resource.k8s.io/v1": {
    object: { spec: { driver: "a.example.com", pool: { name: "p", resourceSliceCount: 1 }, nodeName: "n" } },
    change: { spec: { pool: { name: "p", resourceSliceCount: 2 } } },
  },
  "PriorityClass.scheduling.k8s.io/v1": { object: { value: 1 }, change: { description: "d" } },
  "CSIDriver.storage.k8s.io/v1": { object: { spec: {} }, change: { spec: { requiresRepublish: true } } },
  "CSINode.storage.k8s.io/v1": { object: { spec: { drivers: [{ name: "a", nodeID: "n" }] } }, change: { spec: { drivers: [] } } },
  "CSIStorageCapacity.storage.k8s.io/v1": { object: { storageClassName: "s", capacity: "1Gi" }, change: { capacity: "2Gi" } },
  "StorageClass.storage.k8s.io/v1": { object: { provisioner: "a.example" }, change: { allowVolumeExpansion: true } },
  "VolumeAttachment.storage.k8s.io/v1": {
    object: { spec: { attacher: "a.example", nodeName: "n", source: { persistentVolumeName: "v" } } },
    status: { attached: true },
  },
  "VolumeAttributesClass.storage.k8s.io/v1": { object: { driverName: "a.example", parameters: { a: "b" } } },
  "CertificateSigningRequest.certificates.k8s.io/v1": {
    object: { spec: { signerName: "a.example/b", usages: ["client auth"], request: signingRequest } },
    status: {},
  },
};
