// Rules that everyday objects never meet.
import type { KubernetesObject } from "@lenj/apimachinery";
import { answerTo, declarationOf, type Write } from "../testing/refusals.js";
import { context } from "../testing/writes.js";

const container = { name: "c", image: "i" };
const pod = (spec: object): object => ({ spec: { containers: [container], ...spec } });
const sized = (cpu: string, more: object = {}, claims?: object[]): object => ({
  ...container,
  resources: { requests: { cpu }, claims },
  ...more,
});
const claiming = (cpu: string): object =>
  pod({ resourceClaims: [{ name: "r", resourceClaimName: "r" }], containers: [sized(cpu, {}, [{ name: "r" }])] });
const restarts = { resizePolicy: [{ resourceName: "cpu", restartPolicy: "RestartContainer" }] };
const resize = (old: object): Write => ({ old, subresource: "resize" });
const projected = (...sources: object[]): object => pod({ volumes: [{ name: "v", projected: { sources } }] });
const sysctl = (name: string): object => pod({ hostIPC: true, securityContext: { sysctls: [{ name, value: "1" }] } });
const annotated = (key: string, value: string): object => ({ metadata: { annotations: { [key]: value } } });
const template = (nodeSelector?: object): object => ({ metadata: { labels: { a: "b" } }, ...pod({ nodeSelector }) });
const betaOS = { "beta.kubernetes.io/os": "linux" };
const daemons = (minReadySeconds: number): object => ({
  spec: { minReadySeconds, selector: { matchLabels: { a: "b" } }, template: template(betaOS) },
});
const volume = (key: string, storage = "1"): object => ({
  spec: {
    accessModes: ["ReadWriteOnce"],
    capacity: { storage },
    hostPath: { path: "/a" },
    nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "Exists" }] }] } },
  },
});
const claim = { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1" } } } };
const hook = (more: object): object => ({
  webhooks: [
    { name: "a.b.c", sideEffects: "None", admissionReviewVersions: ["v1"], clientConfig: { url: "https://example.com" }, ...more },
  ],
});
const hookFor = (...resources: string[]): object =>
  hook({ rules: [{ apiGroups: [""], apiVersions: ["v1"], operations: ["CREATE"], resources }] });
const job = (spec: object = {}): object => ({ spec: { template: pod({ restartPolicy: "Never" }), ...spec } });
const withPolicy = job({ completionMode: "Indexed", completions: 1, successPolicy: { rules: [{ succeededCount: 1 }] } });
const conditions = (...types: string[]): object => ({ status: { conditions: types.map((type) => ({ type, status: "True" })) } });
const oddAddress = { subsets: [{ addresses: [{ ip: "2001:DB8::1" }] }] };
const definition = (format: string): object => ({
  metadata: { name: "things.example.com" },
  spec: {
    group: "example.com",
    scope: "Cluster",
    names: { kind: "Thing", plural: "things" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", properties: { a: { type: "string", format } } } },
      },
    ],
  },
});
const [pods, node, webhooks] = ["Pod", "Node", "ValidatingWebhookConfiguration"];
const hostname = { type: "Hostname", address: "a" };

it.each<[kind: string, words: string, object: object, write?: Write]>([
  [
    pods,
    "only cpu and memory resources are mutable",
    pod({ containers: [sized("1", restarts)] }),
    resize(pod({ containers: [sized("1")] })),
  ],
  [pods, "only cpu and memory resources are mutable", claiming("2"), resize(claiming("1"))],
  [
    pods,
    "RestartContainer cannot be resized",
    pod({ initContainers: [sized("1", { ...restarts, name: "i" })] }),
    resize(pod({ initContainers: [sized("1", { name: "i" })] })),
  ],
  [pods, '"Exists", "Lt", "Gt"', pod({ tolerations: [{ key: "a", operator: "Lt", value: "1" }] })],
  [pods, "when 'hostIPC' is true", sysctl("kernel.shmall")],
  [pods, "'_', '-' or '.'", pod({ dnsConfig: { searches: ["A"] } })],
  [pods, "not a valid clustertrustbundlename", projected({ clusterTrustBundle: { name: "A", path: "a" } })],
  [pods, "must be a fully qualified domain", projected({ clusterTrustBundle: { signerName: "a", path: "a" } })],
  [
    pods,
    'overlapping paths: "a/b" (ClusterTrustBundle "b")',
    projected({ clusterTrustBundle: { name: "a", path: "a" } }, { clusterTrustBundle: { name: "b", path: "a/b" } }),
  ],
  [
    pods,
    "domain-prefixed key",
    projected({ podCertificate: { signerName: "a.b/c", keyType: "ED25519", keyPath: "a", userAnnotations: { a: "" } } }),
  ],
  ["Endpoints", "loopback range", { subsets: [{ addresses: [{ ip: "127.0.0.01" }] }] }],
  ["Endpoints", "RFC 5952", oddAddress],
  ["LimitRange", '"4": default value 5', { spec: { limits: [{ type: "Container", max: { cpu: "4" }, default: { cpu: "5" } }] } }],
  [node, "PodSignature: Required", annotated("scheduler.alpha.kubernetes.io/preferAvoidPods", '{"preferAvoidPods":[{}]}')],
  [node, "must start with an UpperCamelCase segment", { status: { declaredFeatures: ["a"] } }],
  [node, 'Duplicate value: {"type"', { status: { addresses: [hostname, hostname] } }, { old: {}, subresource: "status" }],
  ["PersistentVolume", "field is immutable", volume("beta.kubernetes.io/os"), { old: volume("kubernetes.io/os") }],
  ["PersistentVolume", "-1: must be a valid resource quantity", volume("a", "-1")],
  [
    "PersistentVolumeClaim",
    'Unsupported value: "storage"',
    { ...claim, status: { allocatedResourceStatuses: { storage: "x" } } },
    { old: claim, subresource: "status" },
  ],
  ["ReplicationController", "deprecated", { spec: { template: template() } }, { old: { spec: { template: template(betaOS) } } }],
  ["ResourceQuota", "must be a standard resource type", { spec: { hard: { "limits.hugepages-2Mi": "1" } } }],
  [
    "ResourceQuota",
    "when scope is any of",
    { spec: { scopeSelector: { matchExpressions: [{ scopeName: "BestEffort", operator: "DoesNotExist" }] } } },
  ],
  ["ConfigMap", "[]: Too long", { data: { a: "x".repeat(2 ** 20 + 1) } }],
  [
    "HorizontalPodAutoscaler",
    "unexpected GroupVersion",
    { spec: { maxReplicas: 1, scaleTargetRef: { apiVersion: "a/b/c", kind: "A", name: "a" } } },
  ],
  ["Job", "Invalid value: specifying one of", job({ podFailurePolicy: { rules: [{ action: "Ignore" }] } })],
  [
    "Job",
    "Invalid value: cannot set Complete=True for Job with SuccessPolicy",
    { ...withPolicy, ...conditions("Complete") },
    { old: withPolicy, subresource: "status" },
  ],
  ["ControllerRevision", "data is mandatory", { data: null, revision: 1 }],
  ["Ingress", "not an IP address", { spec: { rules: [{ host: "01.2.3.4" }] } }],
  [webhooks, "must not specify other resources", hookFor("*", "pods")],
  [webhooks, "in host name", hook({ clientConfig: { url: "https://a b" } })],
  [webhooks, "invalid URL escape", hook({ clientConfig: { url: "https://example.com/%zz" } })],
  ["PriorityLevelConfiguration", "is forbidden", annotated("flowcontrol.k8s.io/v1beta3-preserve-zero-concurrency-shares", "")],
  [
    "CertificateSigningRequest",
    "conditions[1].type: Invalid",
    conditions("Approved", "Denied"),
    { old: {}, subresource: "approval", release: "1.33" },
  ],
  ["CustomResourceDefinition", "unrecognized format", definition("k8s-short-name"), { release: "1.34" }],
])("%s answers %j", (kind, words, object, write = {}) => {
  expect(answerTo(kind, object, write)).toContain(words);
});

it.each<[what: string, kind: string, object: object, write: Write]>([
  [
    "a source of variables whose name ends in a dash",
    pods,
    pod({ containers: [{ ...container, envFrom: [{ secretRef: { name: "a-" } }] }] }),
    {},
  ],
  ["a sysctl that only resembles one of IPC", pods, sysctl("kernel.shm_next_id"), {}],
  [
    "the controller's addresses",
    "Endpoints",
    { metadata: { labels: { "endpoints.kubernetes.io/managed-by": "endpoint-controller" } }, ...oddAddress },
    {},
  ],
  ["the successor of a label", "PersistentVolume", volume("kubernetes.io/os"), { old: volume("beta.kubernetes.io/os") }],
  ["a template that stays", "DaemonSet", daemons(1), { old: daemons(2) }],
  ["a wildcard after a resource", webhooks, hookFor("pods", "*"), {}],
  ["any format in 1.33", "CustomResourceDefinition", definition("other"), { release: "1.33" }],
])("says nothing about %s", (_, kind, object, write) => {
  expect(answerTo(kind, object, write)).toBe("");
});

it.each([
  [pods, "pod.beta.kubernetes.io/init-containers"],
  ["HorizontalPodAutoscaler", "autoscaling.alpha.kubernetes.io/metrics"],
])("%s drops %s", (kind, key) => {
  const object: KubernetesObject = annotated(key, "[]");
  declarationOf(kind).defaults(object);
  expect(object.metadata).toEqual({});
});

it("gives a Job no replacement policy without its gate", () => {
  const object = job();
  declarationOf("Job", { gates: { JobPodReplacementPolicy: false } }).defaults(object);
  expect(object).not.toHaveProperty("spec.podReplacementPolicy");
});

it("completes the cluster IPs of a Service as it is read", () => {
  const stored: object = { spec: { clusterIP: "10.0.0.1" } };
  expect(declarationOf("Service").decorate?.(stored)).toEqual({ spec: { clusterIP: "10.0.0.1", clusterIPs: ["10.0.0.1"] } });
});

const defaultClass = annotated("ingressclass.kubernetes.io/is-default-class", "true");
const ingress = [{ ip: "1.2.3.4" }, {}, { ip: "1.2.3.4" }];

it.each<[kind: string, cell: unknown, object: object, write: Write]>([
  ["ConfigMap", 1, { data: { a: "" } }, {}],
  ["Secret", 1, { data: { a: "" } }, {}],
  ["HorizontalPodAutoscaler", 7, { spec: { maxReplicas: 7 } }, {}],
  ["FlowSchema", 7, { spec: { matchingPrecedence: 7 } }, {}],
  ["PriorityLevelConfiguration", 7, { spec: { limited: { nominalConcurrencyShares: 7 } } }, {}],
  ["ControllerRevision", 7, { revision: 7 }, {}],
  ["StorageClass", true, { allowVolumeExpansion: true }, {}],
  ["IngressClass", " (default)", defaultClass, {}],
  ["IngressClass", "", defaultClass, { release: "1.35" }],
  ["Service", "1.2.3.4", { spec: { type: "LoadBalancer" }, status: { loadBalancer: { ingress } } }, {}],
])("a row of %s has the cell %j", (kind, cell, object, write) => {
  expect(declarationOf(kind, write).table.row(object, context.clock.wallMs())).toContain(cell);
});
