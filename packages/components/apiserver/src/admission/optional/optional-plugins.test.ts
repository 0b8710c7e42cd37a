import { newAlreadyExists, newPlainError } from "@lenj/apimachinery";
import { ManualClock } from "@lenj/base/testing";
import type { KubeObject, UserInfo } from "../../auth/ports.js";
import type { WebhookCaller } from "../../core/webhook.js";
import { ServedResources } from "../../resources/served-resources.js";
import { type TestWrite, testWrite, type WriteFacts } from "../../testing/admission-write.js";
import { MemoryReader } from "../../testing/memory-reader.js";
import { parseAdmissionConfiguration } from "../configuration.js";
import type { AdmissionPlugin } from "../ports.js";
import { alwaysDeny } from "./always.js";
import { alwaysPullImages } from "./always-pull-images.js";
import { denyExternalIPs } from "./deny-external-ips.js";
import { denyPrivileged } from "./deny-privileged.js";
import { eventRateLimit } from "./event-rate-limit.js";
import { extendedResourceToleration } from "./extended-resource-toleration.js";
import { imagePolicyWebhook } from "./image-policy.js";
import { limitAntiAffinity } from "./limit-anti-affinity.js";
import { namespaceAutoProvision, namespaceExists } from "./namespaces.js";
import { ownerReferences } from "./owner-references.js";
import { podNodeSelector } from "./pod-node-selector.js";
import { podTolerationRestriction } from "./pod-toleration-restriction.js";

const namespaces = { group: "", resource: "namespaces" };

/** As the chain does it: first all that may change the object, then what only judges. */
async function run(plugin: AdmissionPlugin, facts: WriteFacts): Promise<TestWrite> {
  const write = testWrite({ namespace: "ns", name: "p", ...facts });
  if (!plugin.handles(write.operation)) return write;
  await plugin.admit?.(write);
  await plugin.validate?.(write);
  return write;
}

const pod = (spec: object = {}, metadata: object = {}) => ({
  metadata: { name: "p", ...metadata },
  spec: { containers: [{ name: "c", image: "web:1" }], ...spec },
});
const specAfter = async (plugin: AdmissionPlugin, facts: WriteFacts) => ((await run(plugin, facts)).object as ReturnType<typeof pod>).spec;
const readerOf = (annotations: Record<string, string> = {}): MemoryReader => {
  const reader = new MemoryReader();
  reader.put(namespaces, { metadata: { name: "ns", annotations } });
  return reader;
};
const rulesOf = (name: string, configuration: object) =>
  parseAdmissionConfiguration(JSON.stringify({ kind: "AdmissionConfiguration", plugins: [{ name, configuration }] }), () => "");

test("AlwaysPullImages asks the registry for every image, and leaves pods alone that bring none", async () => {
  const object = pod({ initContainers: [{ name: "i", image: "a" }], volumes: [{ name: "v", image: { reference: "b" } }] });
  expect(await specAfter(alwaysPullImages, { of: "/pods", object })).toMatchObject({
    containers: [{ imagePullPolicy: "Always" }],
    initContainers: [{ imagePullPolicy: "Always" }],
    volumes: [{ image: { pullPolicy: "Always" } }],
  });
  const { containers } = await specAfter(alwaysPullImages, { operation: "UPDATE", of: "/pods", object: pod(), old: pod() });
  expect(containers[0]).not.toHaveProperty("imagePullPolicy");
});

test("LimitPodHardAntiAffinityTopology lets pods keep others off their node, and off no more", async () => {
  const apart = (topologyKey: string) =>
    pod({ affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey }] } } });
  await run(limitAntiAffinity, { of: "/pods", object: apart("kubernetes.io/hostname") });
  await expect(run(limitAntiAffinity, { of: "/pods", object: apart("zone") })).rejects.toThrow(
    'pods "p" is forbidden: affinity.PodAntiAffinity.RequiredDuringScheduling has TopologyKey zone but only key kubernetes.io/hostname is allowed',
  );
});

test("DenyServiceExternalIPs refuses new addresses, and lets old ones be", async () => {
  const service = (...externalIPs: string[]) => ({ metadata: { name: "s" }, spec: { externalIPs } });
  const update = { operation: "UPDATE", of: "/services", old: service("192.0.2.1", "192.0.2.2") } as const;
  await run(denyExternalIPs, { ...update, object: service("192.0.2.2") });
  for (const facts of [
    { of: "/services", object: service("192.0.2.1") },
    { ...update, object: service("192.0.2.3") },
  ])
    await expect(run(denyExternalIPs, facts)).rejects.toThrow("Use of external IPs is denied by admission control");
});

test("ExtendedResourceToleration lets pods onto the nodes that are kept for what they ask for", async () => {
  const asking = { name: "c", resources: { requests: { "example.com/gpu": "1", cpu: "1" } } };
  const toleration = { key: "example.com/gpu", operator: "Exists", effect: "NoSchedule" };
  const once = await specAfter(extendedResourceToleration, { of: "/pods", object: pod({ containers: [asking] }) });
  expect(once).toMatchObject({ tolerations: [toleration] });
  expect(await specAfter(extendedResourceToleration, { of: "/pods", object: pod(once) })).toEqual(once);
});

test("NamespaceAutoProvision makes a namespace for who writes into it, whoever else does, too", async () => {
  const made: (string | undefined)[] = [];
  const create = (_: object, { metadata }: KubeObject): Promise<void> => {
    made.push(metadata?.name);
    return made.length === 1 ? Promise.resolve() : Promise.reject(newAlreadyExists(namespaces, "new"));
  };
  const plugin = namespaceAutoProvision({ reader: readerOf(), create });
  for (const namespace of ["ns", "", "new", "new"]) await run(plugin, { of: "/pods", namespace, object: pod() });
  expect(made).toEqual(["new", "new"]);
});

test("NamespaceExists asks the store, too", async () => {
  const reader = readerOf();
  reader.putStoredOnly(namespaces, { metadata: { name: "new" } });
  const plugin = namespaceExists({ reader });
  for (const namespace of ["ns", "", "new"]) await run(plugin, { of: "/pods", namespace, object: pod() });
  await expect(run(plugin, { of: "/pods", namespace: "gone", object: pod() })).rejects.toThrow('namespaces "gone" not found');
});

describe("--allow-privileged=false", () => {
  const privileged = pod({ containers: [{ name: "c", securityContext: { privileged: true } }] });
  const cronJob = { spec: { jobTemplate: { spec: { template: privileged } } } };
  const fieldsOf = async (facts: WriteFacts) => (await denyPrivileged.check?.(testWrite(facts)))?.map(({ field }) => field);

  it("refuses a pod and a template", async () => {
    const field = "spec.containers[0].securityContext.privileged";
    expect(await fieldsOf({ of: "/pods", object: { ...privileged, kind: "Pod" } })).toEqual([field]);
    expect(await fieldsOf({ of: "batch/cronjobs", object: cronJob })).toEqual([`spec.jobTemplate.spec.template.${field}`]);
  });

  it("refuses updates and Windows host processes", async () => {
    expect(await fieldsOf({ operation: "UPDATE", of: "batch/cronjobs", object: cronJob, old: cronJob })).toHaveLength(1);
    expect(
      await fieldsOf({ of: "/pods", object: { ...pod({ securityContext: { windowsOptions: { hostProcess: true } } }), kind: "Pod" } }),
    ).toEqual(["spec"]);
  });

  it("leaves alone a pod's status, and custom resources", async () => {
    expect(await fieldsOf({ operation: "UPDATE", of: "/pods/status", object: { ...privileged, kind: "Pod" } })).toEqual([]);
    expect(await fieldsOf({ of: "example.com/cronjobs", object: cronJob })).toEqual([]);
  });
});

describe("OwnerReferencesPermissionEnforcement", () => {
  const owner = { apiVersion: "v1", kind: "Pod", name: "o", uid: "1" };
  const owned = (...ownerReferences: object[]) => pod({}, { ownerReferences });
  const plugin = (allowed: string[]) =>
    ownerReferences({
      authorizer: {
        authorize: ({ verb, resource, subresource }) => ({
          decision: allowed.includes(`${verb} ${resource}/${subresource}`) ? "allow" : "noOpinion",
          reason: "no rule",
        }),
        rulesFor: () => ({ resourceRules: [], nonResourceRules: [], incomplete: false }),
      },
      resources: () => new ServedResources(),
    });

  it("asks who names an owner later for the right to delete", async () => {
    const facts = { operation: "UPDATE", of: "/pods", object: owned(owner), old: pod() } as const;
    await run(plugin(["delete pods/"]), facts);
    await run(plugin([]), { of: "/pods", object: owned(owner) });
    await run(plugin([]), { ...facts, old: facts.object });
    await expect(run(plugin([]), facts)).rejects.toThrow("cannot set an ownerRef on a resource you can't delete: no rule");
  });

  it("asks who blocks the owner's deletion for a right over the owner", async () => {
    const facts = { of: "/pods", object: owned({ ...owner, blockOwnerDeletion: true }) };
    await run(plugin(["update */finalizers"]), facts);
    await expect(run(plugin([]), facts)).rejects.toThrow("cannot find RESTMapping for APIVersion v1 Kind Pod");
  });
});

describe("PodNodeSelector", () => {
  const nodeSelectors = { clusterDefaultNodeSelector: "pool=any", ns: "pool=any,env=prod, disk=ssd" };
  const annotated = { "scheduler.alpha.kubernetes.io/node-selector": "env=prod" };

  it("adds what the namespace says, or else the cluster", async () => {
    const make = (reader: MemoryReader, spec: object = {}) =>
      specAfter(podNodeSelector({ reader, nodeSelectors }), { of: "/pods", object: pod(spec) });
    expect(await make(readerOf(annotated), { nodeSelector: { disk: "ssd" } })).toMatchObject({
      nodeSelector: { env: "prod", disk: "ssd" },
    });
    expect(await make(readerOf())).toMatchObject({ nodeSelector: { pool: "any" } });
    await expect(make(readerOf(annotated), { nodeSelector: { env: "test" } })).rejects.toThrow(
      "pod node label selector conflicts with its namespace node label selector",
    );
    await expect(make(readerOf(annotated), { nodeSelector: { gpu: "yes" } })).rejects.toThrow(
      "pod node label selector labels conflict with its namespace whitelist",
    );
  });

  it("is told by the configuration", () => {
    const wire = (value: string) => rulesOf("PodNodeSelector", { podNodeSelectorPluginConfig: { ns: value } });
    expect(wire("a=b").nodeSelectors).toEqual({ ns: "a=b" });
    expect(() => wire("a")).toThrow("podNodeSelectorPluginConfig.ns: invalid selector: [a]");
  });
});

test("PodTolerationRestriction gives tolerations and allows no others", async () => {
  const [given, other] = ["a", "b"].map((key) => ({ key, operator: "Exists" }));
  const annotation = (name: string, value: object) => ({ [`scheduler.alpha.kubernetes.io/${name}`]: JSON.stringify(value) });
  const { tolerationRules = {} } = rulesOf("PodTolerationRestriction", { default: [other], whitelist: [other] });
  const make = (reader: MemoryReader, spec: object = {}) =>
    specAfter(podTolerationRestriction({ reader, tolerationRules }), { of: "/pods", object: pod(spec) });
  const reader = readerOf({ ...annotation("defaultTolerations", [given]), ...annotation("tolerationsWhitelist", [given]) });
  expect(await make(reader)).toMatchObject({ tolerations: [given] });
  expect(await make(readerOf())).toMatchObject({ tolerations: [other] });
  await expect(make(reader, { tolerations: [other] })).rejects.toMatchObject({
    status: { code: 500, message: expect.stringContaining("conflict with its namespace whitelist") },
  });
  await expect(make(readerOf(), { tolerations: [given] })).rejects.toThrow("conflict with its cluster whitelist");
});

describe("EventRateLimit", () => {
  it("counts by whom the limit is for, and fills up again", async () => {
    const clock = new ManualClock();
    const { eventLimits = [] } = rulesOf("EventRateLimit", { limits: [{ type: "Namespace", qps: 1, burst: 2, cacheSize: 9 }] });
    const plugin = eventRateLimit({ clock, eventLimits });
    const report = (namespace: string) => run(plugin, { of: "/events", namespace, object: { kind: "Event", metadata: { name: "e" } } });
    for (const namespace of ["a", "a", "b"]) await report(namespace);
    await expect(report("a")).rejects.toMatchObject({
      status: { code: 429, message: "Too many requests: limit reached on type Namespace for key a" },
    });
    clock.advance(1_000);
    await report("a");
    await expect(report("a")).rejects.toThrow();
  });

  it.each([
    ["limits: Invalid value: []: must not be empty", []],
    [
      '[limits[0].type: Unsupported value: "Pod": supported values: "Server", "Namespace", "User", "SourceAndObject", limits[0].burst: Invalid value: 0: must be positive]',
      [{ type: "Pod", qps: 1 }],
    ],
  ])("says %s", (message, limits) => {
    expect(() => rulesOf("EventRateLimit", { limits })).toThrow(new Error(message));
  });
});

describe("ImagePolicyWebhook", () => {
  const { imagePolicy: rules = { kubeConfigFile: "", allowedMs: 0, deniedMs: 0, backoffMs: 0, isOpenOnFailure: false } } = rulesOf(
    "ImagePolicyWebhook",
    { imagePolicy: { kubeConfigFile: "k", allowTTL: 10, denyTTL: -1 } },
  );
  const review = { of: "/pods", object: pod({}, { annotations: { "x.image-policy.k8s.io/ticket": "7", other: "1" } }) };
  const alice: UserInfo = { username: "alice", groups: [] };

  const start = (call: WebhookCaller["call"], isOpenOnFailure = false) => {
    const clock = new ManualClock();
    const target = { url: "https://policy" };
    return { clock, plugin: imagePolicyWebhook({ clock, webhooks: { call }, imagePolicy: { ...rules, target, isOpenOnFailure } }) };
  };

  it("shows the images, keeps what was allowed, and passes the reason on", async () => {
    const asked: unknown[] = [];
    let status: object = { allowed: true, auditAnnotations: { seen: "yes" } };
    const { clock, plugin } = start((_, body) => {
      asked.push(body);
      return Promise.resolve({ status });
    });
    for (let n = 0; n < 2; n += 1) {
      const { auditAnnotations } = await run(plugin, { ...review, user: alice });
      expect(auditAnnotations).toEqual({ "imagepolicywebhook.image-policy.k8s.io/seen": "yes" });
    }
    expect(asked).toMatchObject([
      {
        kind: "ImageReview",
        spec: { containers: [{ image: "web:1" }], annotations: { "x.image-policy.k8s.io/ticket": "7" }, namespace: "ns" },
      },
    ]);
    clock.advance(10_000);
    status = { allowed: false, reason: "too old" };
    await expect(run(plugin, review)).rejects.toThrow("image policy webhook backend denied one or more images: too old");
    expect(asked).toHaveLength(2);
  });

  it("lets pods run without an answer only where it is told to", async () => {
    const fail = () => Promise.reject(newPlainError("nobody there"));
    await expect(run(start(fail).plugin, review)).rejects.toThrow('pods "p" is forbidden: nobody there');
    expect((await run(start(fail, true).plugin, review)).auditAnnotations).toEqual({
      "imagepolicywebhook.image-policy.k8s.io/failed-open": "true",
    });
  });

  it.each([
    ["imagePolicy.kubeConfigFile is required", {}],
    ["imagePolicy.allowTTL: must be between 1 and 1800, got 1801", { kubeConfigFile: "k", allowTTL: 1_801 }],
    ['strict decoding error: unknown field "imagePolicy.ttl"', { kubeConfigFile: "k", ttl: 1 }],
  ])("says %s", (message, imagePolicy) => {
    expect(() => rulesOf("ImagePolicyWebhook", { imagePolicy })).toThrow(new Error(message));
  });
});

describe("before webhooks are called", () => {
  const write = (spec: object): TestWrite =>
    testWrite({ of: "/pods", namespace: "ns", object: { metadata: { generateName: "p-" }, spec } });

  test("PodNodeSelector applies the namespace's whitelist", async () => {
    const plugin = podNodeSelector({ reader: readerOf(), nodeSelectors: { ns: "a=b" } });
    await expect(plugin.admit?.(write({ nodeSelector: { a: "c" } }))).rejects.toThrow(
      "pods is forbidden: pod node label selector labels conflict",
    );
  });

  test("AlwaysDeny refuses", () => {
    expect(() => alwaysDeny.admit?.(write({}))).toThrow('pods "p-" is forbidden');
  });
});

test("AlwaysPullImages names every container whose policy a webhook has changed", () => {
  const object = pod({ containers: [{ imagePullPolicy: "Never" }, { imagePullPolicy: "Never" }] });
  expect(() => alwaysPullImages.validate?.(testWrite({ of: "/pods", object }))).toThrow(/containers\[0\].*containers\[1\]/);
});
