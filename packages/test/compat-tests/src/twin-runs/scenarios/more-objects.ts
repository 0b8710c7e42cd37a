// The kinds that no controller scenario uses. They are not watched, and a version may lack some of them.
import { conditions, type Kind, kindOf, kinds, specs } from "./objects.js";

const isClusterScoped = true;
const driver = "a.example.com";
const devices = { requests: [{ name: "gpu", exactly: { deviceClassName: "a" } }] };
const results = [{ request: "gpu", driver, pool: "p", device: "d" }];
/** Nothing serves this group, so the webhooks and policies of a scenario never run. */
const rule = { apiGroups: ["unserved.example.com"], apiVersions: ["v1"], resources: ["things"], operations: ["CREATE"] };
const webhook = { name: driver, clientConfig: { url: "https://127.0.0.1:1" }, sideEffects: "None", admissionReviewVersions: ["v1"] };
const webhooks = {
  isClusterScoped,
  base: { webhooks: [{ ...webhook, rules: [rule] }] },
  changes: [{ webhooks: null }, { webhooks: [{ ...webhook, timeoutSeconds: 5 }] }, { webhooks: [webhook, webhook] }],
} as const;
const binding = { isClusterScoped, changes: specs({ policyName: "$ns-other" }, { matchResources: { resourceRules: [rule] } }) } as const;
const admission = "admissionregistration.k8s.io/v1";
const mutations = [{ patchType: "JSONPatch", jsonPatch: { expression: '[JSONPatch{op: "remove", path: "/a"}]' } }];

export const moreKinds: readonly Kind[] = [
  kindOf("events.k8s.io/v1", "Event", {
    base: {
      regarding: { kind: "Pod", namespace: "$ns", name: "a" },
      eventTime: "2020-01-01T00:00:00.000000Z",
      reportingController: "example.com/a",
      reportingInstance: "a",
      action: "Act",
      reason: "Test",
      type: "Normal",
    },
    changes: [{ note: "n" }, { series: { count: 2, lastObservedTime: "2020-01-01T00:00:01.000000Z" } }, { deprecatedCount: 1 }],
    fields: ["regarding.name=a", "reason=Test", "reportingController=example.com/a", "involvedObject.name=a"],
  }),
  kindOf("autoscaling/v1", "HorizontalPodAutoscaler", {
    base: kinds.autoscaler.base,
    changes: specs({ minReplicas: 2 }, { targetCPUUtilizationPercentage: 50 }),
    status: { desiredReplicas: 2, currentReplicas: 1, currentCPUUtilizationPercentage: 5 },
  }),
  kindOf("rbac.authorization.k8s.io/v1", "ClusterRoleBinding", {
    isClusterScoped,
    base: { roleRef: { kind: "ClusterRole", name: "$ns-a" }, subjects: [{ kind: "Group", name: "$ns-group" }] },
    changes: [{ roleRef: { name: "b" } }, { subjects: null }],
  }),
  kindOf("networking.k8s.io/v1", "IngressClass", {
    isClusterScoped,
    base: { spec: { controller: "example.com/a" } },
    changes: specs({ controller: "example.com/b" }, { parameters: { kind: "A", name: "a" } }),
  }),
  kindOf("node.k8s.io/v1", "RuntimeClass", {
    isClusterScoped,
    base: { handler: "a" },
    changes: [{ handler: "b" }, { overhead: { podFixed: { cpu: "100m" } } }],
  }),
  kindOf("storage.k8s.io/v1", "CSIDriver", {
    isClusterScoped,
    base: { spec: {} },
    changes: specs({ attachRequired: false }, { podInfoOnMount: true }, { tokenRequests: [{ audience: "a" }], requiresRepublish: true }),
  }),
  kindOf("storage.k8s.io/v1", "CSINode", {
    isClusterScoped,
    base: { spec: { drivers: [{ name: driver, nodeID: "a" }] } },
    changes: specs({ drivers: [] }, { drivers: [{ name: driver, nodeID: "a", allocatable: { count: 2 } }] }),
  }),
  kindOf("storage.k8s.io/v1", "CSIStorageCapacity", {
    base: { storageClassName: "a", capacity: "1Gi" },
    changes: [{ capacity: "2Gi" }, { storageClassName: "b" }, { nodeTopology: {} }],
  }),
  kindOf("storage.k8s.io/v1", "VolumeAttachment", {
    isClusterScoped,
    base: { spec: { attacher: driver, nodeName: "$ns-a", source: { persistentVolumeName: "$ns-a" } } },
    changes: specs({ nodeName: "b" }),
    status: { attached: true, attachError: { message: "m", errorCode: 8 } },
  }),
  kindOf("storage.k8s.io/v1", "VolumeAttributesClass", {
    isClusterScoped,
    base: { driverName: driver, parameters: { a: "1" } },
    changes: [{ parameters: { a: "2" } }],
  }),
  kindOf("resource.k8s.io/v1", "DeviceClass", {
    isClusterScoped,
    base: { spec: {} },
    changes: specs({ selectors: [{ cel: { expression: "true" } }] }, { selectors: [{ cel: { expression: "device.x" } }] }),
  }),
  kindOf("resource.k8s.io/v1", "ResourceClaim", {
    base: { spec: { devices } },
    changes: specs({ devices: { requests: [{ name: "gpu", exactly: { deviceClassName: "a", adminAccess: true } }] } }),
    status: { allocation: { devices: { results } }, reservedFor: [{ resource: "pods", name: "a", uid: "1" }] },
  }),
  kindOf("resource.k8s.io/v1", "ResourceClaimTemplate", {
    base: { spec: { spec: { devices } } },
    changes: specs({ metadata: { labels: { a: "b" } } }),
  }),
  kindOf("resource.k8s.io/v1", "ResourceSlice", {
    isClusterScoped,
    base: { spec: { driver, nodeName: "$ns-a", pool: { name: "$ns", generation: 1, resourceSliceCount: 1 } } },
    changes: specs({ devices: [{ name: "d" }] }, { pool: { generation: 2 } }, { nodeName: "b" }),
    fields: ["spec.nodeName=$ns-a", `spec.driver=${driver}`, "spec.pool.name=$ns"],
  }),
  kindOf(admission, "MutatingWebhookConfiguration", webhooks),
  kindOf(admission, "ValidatingWebhookConfiguration", webhooks),
  kindOf(admission, "ValidatingAdmissionPolicy", {
    isClusterScoped,
    base: { spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: "true" }] } },
    changes: specs({ failurePolicy: "Ignore" }, { validations: [{ expression: "1" }] }),
    status: { observedGeneration: 1, conditions },
  }),
  kindOf(admission, "ValidatingAdmissionPolicyBinding", {
    ...binding,
    base: { spec: { policyName: "$ns-absent", validationActions: ["Warn"] } },
  }),
  kindOf(admission, "MutatingAdmissionPolicy", {
    isClusterScoped,
    base: { spec: { matchConstraints: { resourceRules: [rule] }, reinvocationPolicy: "Never", mutations } },
    changes: specs({ failurePolicy: "Ignore" }, { mutations: null }),
  }),
  kindOf(admission, "MutatingAdmissionPolicyBinding", { ...binding, base: { spec: { policyName: "$ns-absent" } } }),
];
