// The valid objects that variants start from: each kind's minimal sample, and more where fields exclude or need each other.
import { samples } from "@lenj/api/testing";
import type { JSONSchemaProps } from "@lenj/apimachinery/schema";
import type { Base, Manifest } from "./mutations.js";
import { sampleTime } from "./sample-values.js";
import { workloadBases } from "./workload-bases.js";

export const widgetSchema: JSONSchemaProps = {
  type: "object",
  properties: {
    spec: {
      type: "object",
      required: ["size"],
      properties: {
        size: { type: "integer", minimum: 0 },
        colour: { type: "string", default: "red", maxLength: 20 },
        parts: {
          type: "array",
          "x-kubernetes-list-type": "map",
          "x-kubernetes-list-map-keys": ["name"],
          items: { type: "object", required: ["name"], properties: { name: { type: "string" }, count: { type: "integer", default: 1 } } },
        },
        notes: { type: "object", additionalProperties: { type: "string" } },
      },
    },
    status: { type: "object", default: { phase: "Pending" }, properties: { phase: { type: "string" } } },
  },
};

const crd = (plural: string, kind: string, openAPIV3Schema: object, version: object = {}): Manifest => ({
  group: "lenj.example",
  scope: "Namespaced",
  names: { plural, kind },
  versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema }, ...version }],
});

export const widgetDefinition: Manifest = {
  metadata: { name: "widgets.lenj.example" },
  spec: crd("widgets", "Widget", widgetSchema, { subresources: { status: {} } }),
};

// Stored webhooks point at a closed port on loopback and match a group that nobody serves. Variants are only ever dry runs.
const rule = { apiGroups: ["unserved.lenj.example"], apiVersions: ["v1"], resources: ["things"], operations: ["CREATE"] };
const webhook = {
  name: "a.lenj.example",
  clientConfig: { url: "https://127.0.0.1:1" },
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
};
const webhooks = [{ title: "minimal", object: { webhooks: [{ ...webhook, rules: [rule] }] } }];

const storage = { storage: "1Gi" };
const volume = { accessModes: ["ReadWriteOnce"], capacity: storage };
const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "zone", operator: "In", values: ["a"] }] }] } };
const resourceAttributes = { verb: "get", resource: "pods" };
const ports = [{ name: "http", port: 80 }];
const backend = { service: { name: "web", port: { number: 80 } } };
const slice = { driver: "a.example.com", pool: { name: "p", resourceSliceCount: 1 } };
const allocated = { driver: "a.example.com", pool: "p", device: "d" };
const spec = (title: string, content: object, status?: Manifest): Base => ({ title, object: { spec: content }, ...(status && { status }) });
const secret = (title: string, type: string, data: object): Base => ({ title, object: { type: `kubernetes.io/${type}`, data } });
const annotated = (annotations: object, object: Manifest): Base => ({
  title: "annotated",
  object: { metadata: { annotations }, ...object },
});

/** Instead of the kind's minimal sample. */
const replacements: Readonly<Record<string, readonly Base[]>> = {
  "Binding./v1": [{ title: "minimal", object: { target: { kind: "Node", name: "n" } } }],
  "Event./v1": [
    { title: "minimal", object: { involvedObject: { namespace: "(namespace)" }, message: "a" } },
    {
      title: "timed",
      object: {
        involvedObject: { namespace: "(namespace)" },
        eventTime: sampleTime.replace("Z", ".000000Z"),
        reportingComponent: "a.example/b",
        reportingInstance: "c",
        action: "Act",
        reason: "Because",
      },
    },
  ],
  "APIService.apiregistration.k8s.io/v1": [
    {
      ...spec("local", { group: "local.lenj.example", version: "v1", groupPriorityMinimum: 1, versionPriority: 1 }),
      name: "v1.local.lenj.example",
    },
  ],
  "CustomResourceDefinition.apiextensions.k8s.io/v1": [
    {
      ...spec("minimal", crd("samples", "Sample", { type: "object", properties: { sample: { type: "string" } } })),
      name: "samples.lenj.example",
    },
  ],
  "MutatingWebhookConfiguration.admissionregistration.k8s.io/v1": webhooks,
  "ValidatingWebhookConfiguration.admissionregistration.k8s.io/v1": webhooks,
  "SelfSubjectReview.authentication.k8s.io/v1": [{ title: "minimal", object: {} }],
  "TokenReview.authentication.k8s.io/v1": [spec("minimal", { token: "unknown" })],
  "LocalSubjectAccessReview.authorization.k8s.io/v1": [
    spec("minimal", { user: "a", resourceAttributes: { ...resourceAttributes, namespace: "(namespace)" } }),
  ],
  "SelfSubjectAccessReview.authorization.k8s.io/v1": [spec("minimal", { resourceAttributes })],
  "SelfSubjectRulesReview.authorization.k8s.io/v1": [spec("minimal", { namespace: "default" })],
  "SubjectAccessReview.authorization.k8s.io/v1": [spec("minimal", { user: "a", resourceAttributes })],
  "Widget.lenj.example/v1": [spec("minimal", { size: 1, parts: [{ name: "a" }] }, { phase: "Ready" })],
};

/** After the kind's minimal sample. */
const additions: Readonly<Record<string, readonly Base[]>> = {
  ...workloadBases,
  "ConfigMap./v1": [{ title: "immutable", object: { immutable: true, data: { a: "b" } } }],
  "Secret./v1": [
    secret("registry", "dockerconfigjson", { ".dockerconfigjson": "e30=" }),
    secret("tls", "tls", { "tls.crt": "YQ==", "tls.key": "YQ==" }),
    secret("login", "basic-auth", { username: "YQ==" }),
  ],
  "LimitRange./v1": [
    spec("bounds", { limits: [{ type: "Pod", min: { memory: "1Mi" }, max: { memory: "1Gi" }, maxLimitRequestRatio: { memory: "2" } }] }),
    spec("claims", { limits: [{ type: "PersistentVolumeClaim", max: storage }] }),
  ],
  "Node./v1": [spec("assigned", { podCIDR: "192.0.2.0/24", podCIDRs: ["192.0.2.0/24"], providerID: "a" })],
  "PersistentVolume./v1": [
    spec("local", { ...volume, local: { path: "/a" }, nodeAffinity }),
    spec("nfs", { ...volume, nfs: { server: "a", path: "/a" } }),
  ],
  "PersistentVolumeClaim./v1": [
    annotated(
      { "volume.beta.kubernetes.io/storage-class": "a" },
      { spec: { accessModes: volume.accessModes, resources: { requests: storage } } },
    ),
  ],
  "ResourceQuota./v1": [
    spec("scoped", {
      hard: { pods: "1" },
      scopeSelector: { matchExpressions: [{ scopeName: "PriorityClass", operator: "In", values: ["a"] }] },
    }),
  ],
  "ServiceAccount./v1": [annotated({ "kubernetes.io/enforce-mountable-secrets": "true" }, {})],
  "Service./v1": [
    spec("cluster-ip", { ports, selector: { app: "a" }, sessionAffinity: "ClientIP" }),
    spec("node-port", { type: "NodePort", ports }),
    spec("balancer", { type: "LoadBalancer", externalTrafficPolicy: "Local", ports }, { loadBalancer: { ingress: [{ ip: "192.0.2.1" }] } }),
    spec("external", { type: "ExternalName", externalName: "a.example" }),
  ],
  "EndpointSlice.discovery.k8s.io/v1": [{ title: "names", object: { addressType: "FQDN", endpoints: [{ addresses: ["a.example"] }] } }],
  "Ingress.networking.k8s.io/v1": [
    annotated(
      { "kubernetes.io/ingress.class": "a" },
      { spec: { rules: [{ http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] } },
    ),
  ],
  "NetworkPolicy.networking.k8s.io/v1": [spec("range", { podSelector: {}, ingress: [{ ports: [{ port: 1, endPort: 90 }] }] })],
  "PriorityLevelConfiguration.flowcontrol.apiserver.k8s.io/v1": [
    spec("queued", { type: "Limited", limited: { nominalConcurrencyShares: 1, limitResponse: { type: "Queue", queuing: {} } } }),
  ],
  "ResourceClaim.resource.k8s.io/v1": [
    spec(
      "allocated",
      { devices: { requests: [{ name: "sample", firstAvailable: [{ name: "b", deviceClassName: "c" }] }] } },
      { allocation: { devices: { results: [{ request: "sample/b", ...allocated }] } }, devices: [allocated] },
    ),
  ],
  "ResourceSlice.resource.k8s.io/v1": [
    spec("per-device", { ...slice, perDeviceNodeSelection: true, devices: [{ name: "d", nodeName: "n", allowMultipleAllocations: true }] }),
  ],
};

/** `kind` is `Kind.group/version`. Throws for a kind without a base, so that a new kind cannot go untested. */
export function basesOf(kind: string): readonly Base[] {
  const replaced = replacements[kind];
  if (replaced !== undefined) return replaced;
  const sample = samples[kind];
  if (sample === undefined) throw new Error(`There is no base object for ${kind}`);
  const { name, object, status } = JSON.parse(JSON.stringify(sample).replaceAll('"2026-', '"2020-')) as typeof sample;
  const hasStatus = status !== undefined && Object.keys(status).length > 0;
  return [{ title: "minimal", object, ...(name !== undefined && { name }), ...(hasStatus && { status }) }, ...(additions[kind] ?? [])];
}
