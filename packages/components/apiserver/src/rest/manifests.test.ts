// Manifests that people write, and what Kubernetes does with them. The generated cases are in packages/test/compat-tests.
import { builtinResources } from "@lenj/api";
import { storeOf } from "../resources/served-resources.js";
import { startTestAssembly, type TestAssembly } from "../testing/test-assembly.js";
import { type TestAnswer, TestFront } from "../testing/test-front.js";

let test: TestAssembly;
let front: TestFront;
beforeEach(async () => {
  test = await startTestAssembly({ declarations: builtinResources });
  front = new TestFront(test);
});
afterEach(() => test.close());

function urlOf(kind: string): string {
  const { gvk, plural, scope } = builtinResources.find((declaration) => declaration.gvk.kind === kind) as (typeof builtinResources)[0];
  return `${gvk.group === "" ? "/api" : `/apis/${gvk.group}`}/${gvk.version}${scope === "Namespaced" ? "/namespaces/default" : ""}/${plural}`;
}

async function send(method: string, url: string, type: string, body: object): Promise<TestAnswer> {
  const answer = await front.request(method, url, { headers: { "content-type": `application/${type}` }, body: JSON.stringify(body) });
  await test.caughtUp();
  return answer;
}
const create = (kind: string, body: object, query = ""): Promise<TestAnswer> =>
  send("POST", urlOf(kind) + query, "json", { metadata: { name: "a" }, ...body });
const patch = (kind: string, body: object): Promise<TestAnswer> => send("PATCH", `${urlOf(kind)}/a`, "merge-patch+json", body);
const messageOf = ({ document }: TestAnswer): string => (document as { message?: string }).message ?? "";

const containers = [{ name: "c", image: "i" }];
const pod = (spec: object): object => ({ spec: { containers, ...spec } });
const job = { template: { spec: { restartPolicy: "Never", containers } } };
const cronJob = (timeZone: string): object => ({ spec: { schedule: "0 3 * * *", timeZone, jobTemplate: { spec: job } } });
const workload = { selector: { matchLabels: { a: "b" } }, template: { metadata: { labels: { a: "b" } }, spec: { containers } } };
const volume = (spec: object): object => ({ spec: { capacity: { storage: "1Gi" }, accessModes: ["ReadWriteOnce"], ...spec } });
const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
const nodeAffinity = (operator: string): object => ({
  required: { nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator, values: ["n"] }] }] },
});
const definition = (properties: object, more: object = {}): object => ({
  metadata: { name: "things.example.com" },
  spec: {
    group: "example.com",
    scope: "Namespaced",
    names: { plural: "things", kind: "Thing" },
    ...more,
    versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object", properties } } }],
  },
});

it.each<[string, string, object]>([
  ["StorageClass", "volumeBindingMode: Unsupported", { provisioner: "a.b/c", volumeBindingMode: "WaitForFirstConsumers" }],
  ["StorageClass", "reclaimPolicy: Unsupported", { provisioner: "a.b/c", reclaimPolicy: "retain" }],
  ["StorageClass", "allowedTopologies[0]", { provisioner: "a.b/c", allowedTopologies: [{ matchLabelExpressions: [{ key: "a" }] }] }],
  ["PersistentVolume", "not a valid selector operator", volume({ local: { path: "/a" }, nodeAffinity: nodeAffinity("in") })],
  ["PersistentVolume", "spec.nfs.server: Required", volume({ nfs: { path: "/a" } })],
  ["PersistentVolume", "spec.storageClassName: Invalid", volume({ hostPath: { path: "/a" }, storageClassName: "Fast" })],
  ["PersistentVolumeClaim", "spec.dataSourceRef.name: Required", { spec: { ...claim, dataSourceRef: { kind: "PersistentVolumeClaim" } } }],
  ["PersistentVolumeClaim", "spec.volumeAttributesClassName: Invalid", { spec: { ...claim, volumeAttributesClassName: "Fast" } }],
  [
    "ResourceQuota",
    "values: Required",
    { spec: { scopeSelector: { matchExpressions: [{ scopeName: "PriorityClass", operator: "In" }] } } },
  ],
  ["PriorityClass", "preemptionPolicy: Unsupported", { value: 1, preemptionPolicy: "never" }],
  ["ClusterRole", "aggregationRule.clusterRoleSelectors: Required", { aggregationRule: {} }],
  ["CustomResourceDefinition", "spec.conversion.strategy: Required", definition({}, { conversion: {} })],
  ["Service", "spec.clusterIPs: Invalid", { spec: { ports: [{ port: 80 }], clusterIPs: ["10.96.0.9"] } }],
  ["Pod", "spec.volumes[0].csi.driver: Invalid", pod({ volumes: [{ name: "v", csi: { driver: "a b" } }] })],
  ["Pod", "spec.resourceClaims[0]: Invalid", pod({ resourceClaims: [{ name: "r" }] })],
  ["Pod", "gmsaCredentialSpecName: Invalid", pod({ securityContext: { windowsOptions: { gmsaCredentialSpecName: "A" } } })],
  ...["PST", "IST", "utc", "europe/berlin"].map((zone): [string, string, object] => [
    "CronJob",
    `unknown time zone ${zone}`,
    cronJob(zone),
  ]),
])("refuses a %s: %s", async (kind, message, body) => {
  const answer = await create(kind, body);
  expect([answer.code, messageOf(answer)]).toEqual([422, expect.stringContaining(message)]);
});

it.each<[string, object]>([
  ["Pod", pod({ volumes: [{ name: "v", flocker: { datasetName: "d" } }] })],
  ...["UTC", "EST", "Europe/Berlin", "Asia/Kolkata", "Etc/GMT+1"].map((zone): [string, object] => ["CronJob", cronJob(zone)]),
])("accepts a %s: %j", async (kind, body) => expect((await create(kind, body)).code).toBe(201));

const annotated = (key: string, value: string): object => ({ metadata: { name: "a", annotations: { [key]: value } } });

it.each<[string, string, object]>([
  [
    "Ingress",
    "please use 'spec.ingressClassName' instead",
    { ...annotated("kubernetes.io/ingress.class", "a"), spec: { defaultBackend: { service: { name: "s", port: { number: 80 } } } } },
  ],
  ["PersistentVolumeClaim", "deprecated since v1.8", { ...annotated("volume.beta.kubernetes.io/storage-class", "a"), spec: claim }],
  [
    "PersistentVolume",
    "Recycle reclaim policy is deprecated",
    volume({ hostPath: { path: "/a" }, persistentVolumeReclaimPolicy: "Recycle" }),
  ],
  ["Pod", "node-role.kubernetes.io/control-plane", pod({ nodeSelector: { "node-role.kubernetes.io/master": "" } })],
  ["Pod", "non-functional in v1.16+", { ...annotated("scheduler.alpha.kubernetes.io/critical-pod", ""), ...pod({}) }],
  ["ServiceAccount", "deprecated in v1.32+", annotated("kubernetes.io/enforce-mountable-secrets", "true")],
  ["CustomResourceDefinition", "unrecognized format", definition({ a: { type: "string", format: "int-or-string" } })],
])("warns about a %s: %s", async (kind, warning, body) => {
  const { code, headers } = await create(kind, body);
  expect([code, String(headers["warning"])]).toEqual([201, expect.stringContaining(warning)]);
});

it("counts a DaemonSet's templates, and does not warn about a dot in its name", async () => {
  const { document, headers } = await create("DaemonSet", { metadata: { name: "a.b" }, spec: workload });
  expect(document).toMatchObject({ metadata: { annotations: { "deprecated.daemonset.template.generation": "1" } } });
  expect(headers["warning"]).toBeUndefined();
});

it("defaults a Job's failure policy and labels", async () => {
  const podFailurePolicy = { rules: [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }] };
  expect((await create("Job", { spec: { ...job, podFailurePolicy } })).document).toMatchObject({
    metadata: { labels: { "job-name": "a", "batch.kubernetes.io/job-name": "a", "controller-uid": expect.any(String) } },
    spec: { podFailurePolicy: { rules: [{ onPodConditions: [{ status: "True" }] }] } },
  });
});

it("lets a StatefulSet that names RollingUpdate change to OnDelete", async () => {
  await create("StatefulSet", { spec: { ...workload, updateStrategy: { type: "RollingUpdate" } } });
  expect((await patch("StatefulSet", { spec: { updateStrategy: { type: "OnDelete" } } })).code).toBe(200);
});

it("pulls an image with an unparsable name only if it is not present", async () => {
  const { document } = await create("Pod", pod({ containers: [{ name: "c", image: "Not/A:name:" }] }));
  expect(document).toMatchObject({ spec: { containers: [{ imagePullPolicy: "IfNotPresent" }] } });
});

it("does not quote a Secret that it refuses", async () => {
  const answer = await create("Secret", { type: "kubernetes.io/dockerconfigjson", stringData: { ".dockerconfigjson": "hunter2hunter2" } });
  expect(answer.code).toBe(422);
  expect(answer.bytes.toString()).not.toContain("hunter");
});

describe("a write that creates", () => {
  const exported = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", resourceVersion: "812" } };

  it("conflicts with what exists, also as a dry run", async () => {
    await create("ConfigMap", {});
    expect((await create("ConfigMap", {}, "?dryRun=All")).document).toMatchObject({ code: 409, reason: "AlreadyExists" });
  });

  it("may have a resourceVersion in a dry run or an apply, and not in a POST", async () => {
    expect((await create("ConfigMap", exported, "?dryRun=All")).code).toBe(201);
    expect((await create("ConfigMap", exported)).code).toBe(500);
    const { code, document } = await send("PATCH", `${urlOf("ConfigMap")}/a?fieldManager=m`, "apply-patch+yaml", exported);
    expect(code).toBe(201);
    expect(document).not.toHaveProperty("metadata.managedFields");
  });

  it("shows a status in a dry run", async () => {
    expect((await create("Deployment", { spec: workload }, "?dryRun=All")).document).toHaveProperty("status", {});
  });
});

describe("an invalid object that an earlier release stored", () => {
  beforeEach(async () => {
    const store = storeOf(test.call("storageclasses").endpoint.resource);
    const metadata = { name: "a", uid: "1", finalizers: ["example.com/f"] };
    const object = { metadata, provisioner: "a.b/c", reclaimPolicy: "retain", volumeBindingMode: "WaitForFirstConsumers" };
    await store.create(store.keyOf("", "a"), object, new AbortController().signal);
    await test.caughtUp();
  });

  it("can be changed elsewhere, but not made worse", async () => {
    expect((await patch("StorageClass", { allowVolumeExpansion: true })).code).toBe(200);
    expect((await patch("StorageClass", { allowedTopologies: [{ matchLabelExpressions: [{ key: "a" }] }] })).code).toBe(422);
  });

  it("can be deleted, and lose its finalizer", async () => {
    const url = `${urlOf("StorageClass")}/a`;
    expect((await front.request("DELETE", url)).code).toBe(200);
    expect((await patch("StorageClass", { metadata: { finalizers: null } })).code).toBe(200);
    expect((await front.request("GET", url)).code).toBe(404);
  });
});
