import { newForbidden } from "@lenj/apimachinery";
import { type Clock, SeededRandom } from "@lenj/base";
import { ManualClock } from "@lenj/base/testing";
import type { corev1 } from "@lenj/proto/k8s";
import type { KubeObject } from "../auth/ports.js";
import { ServedResources } from "../resources/served-resources.js";
import { testWrite, type WriteFacts } from "../testing/admission-write.js";
import { MemoryReader } from "../testing/memory-reader.js";
import { declaredFeatureValidator } from "./declared-features.js";
import { defaultIngressClass, defaultStorageClass } from "./default-classes.js";
import { defaultTolerationSeconds } from "./default-toleration-seconds.js";
import { AdmissionChain, createAdmission } from "./index.js";
import { limitRanger } from "./limit-ranger.js";
import { namespaceLifecycle } from "./namespace-lifecycle.js";
import { podResizeValidator } from "./pod-resize.js";
import { podTopologyLabels } from "./pod-topology-labels.js";
import type { AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "./ports.js";
import { priority } from "./priority.js";
import { serviceAccount } from "./service-account.js";
import { taintNodesByCondition } from "./taint-nodes-by-condition.js";

const noWebhooks = { call: () => Promise.reject(new Error("there are no webhooks")) };
const core = (resource: string): { group: string; resource: string } => ({ group: "", resource });

function dependencies(reader = new MemoryReader()): AdmissionDependencies & AdmissionTools & { readonly reader: MemoryReader } {
  const parts = {
    clock: new ManualClock(),
    random: new SeededRandom(1),
    changer: reader,
    resources: () => new ServedResources(),
    webhooks: noWebhooks,
    create: () => Promise.reject(new Error("nothing is made here")),
  };
  return { reader, ...parts, enabled: [], disabled: [], tolerationSeconds: { notReady: 300, unreachable: 300 } };
}

async function admit(plugin: AdmissionPlugin, facts: WriteFacts): Promise<KubeObject | undefined> {
  const write = testWrite(facts);
  if (plugin.handles(write.operation)) await plugin.admit?.(write);
  return write.object;
}

async function validate(plugin: AdmissionPlugin, facts: WriteFacts): Promise<void> {
  const write = testWrite(facts);
  if (plugin.handles(write.operation)) await plugin.validate?.(write);
}

function pod(spec: Partial<corev1.PodSpec> = {}, annotations?: Record<string, string>): KubeObject & corev1.Pod {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: "p", namespace: "ns", ...(annotations && { annotations }) },
    spec: { containers: [{ name: "c" }], ...spec },
  };
}

describe("NamespaceLifecycle", () => {
  const namespaces = (phase?: string): AdmissionDependencies => {
    const parts = dependencies();
    parts.reader.put(core("namespaces"), { metadata: { name: "ns" }, status: { phase: phase ?? "Active" } } as KubeObject);
    return parts;
  };

  it("lets objects into namespaces that are there, and any into none", async () => {
    const plugin = namespaceLifecycle(namespaces());
    await expect(admit(plugin, { of: "/pods", namespace: "ns", object: pod() })).resolves.toBeDefined();
    await expect(admit(plugin, { of: "/nodes", object: { metadata: { name: "n" } } })).resolves.toBeDefined();
    await expect(
      admit(plugin, { of: "authorization.k8s.io/localsubjectaccessreviews", namespace: "gone", object: {} }),
    ).resolves.toBeDefined();
  });

  it("asks the store about a namespace that the cache does not know", async () => {
    const parts = dependencies();
    parts.reader.putStoredOnly(core("namespaces"), { metadata: { name: "new" } } as KubeObject);
    await expect(admit(namespaceLifecycle(parts), { of: "/pods", namespace: "new", object: pod() })).resolves.toBeDefined();
  });

  it.each<[string, WriteFacts, string, string]>([
    ["Active", { of: "/pods", namespace: "gone", object: pod() }, "NotFound", 'namespaces "gone" not found'],
    [
      "Terminating",
      { of: "/pods", namespace: "ns", object: pod() },
      "Forbidden",
      'pods "p" is forbidden: unable to create new content in namespace ns because it is being terminated',
    ],
    [
      "Terminating",
      { of: "/serviceaccounts/token", namespace: "ns", name: "sa", object: {} },
      "Forbidden",
      'serviceaccounts "sa" is forbidden: unable to create new content in namespace ns because it is being terminated',
    ],
    [
      "Active",
      { operation: "DELETE", of: "/namespaces", namespace: "default", name: "default" },
      "Forbidden",
      'namespaces "default" is forbidden: this namespace may not be deleted',
    ],
  ])("in a namespace that is %s refuses %j with %s", async (phase, facts, reason, message) => {
    await expect(admit(namespaceLifecycle(namespaces(phase)), facts)).rejects.toMatchObject({ status: { reason, message } });
  });

  it("names the cause, by which clients know that waiting is in vain", async () => {
    await expect(
      admit(namespaceLifecycle(namespaces("Terminating")), { of: "/pods", namespace: "ns", object: pod() }),
    ).rejects.toMatchObject({
      status: {
        details: { causes: [{ reason: "NamespaceTerminating", message: "namespace ns is being terminated", field: "metadata.namespace" }] },
      },
    });
  });

  it("lets a namespace that ends be emptied", async () => {
    const plugin = namespaceLifecycle(namespaces("Terminating"));
    await expect(admit(plugin, { operation: "UPDATE", of: "/pods", namespace: "ns", object: pod(), old: pod() })).resolves.toBeDefined();
    await expect(admit(plugin, { operation: "DELETE", of: "/pods", namespace: "ns", old: pod() })).resolves.toBeUndefined();
  });
});

describe("LimitRanger", () => {
  const ranged = (...limits: corev1.LimitRangeItem[]): AdmissionPlugin => {
    const parts = dependencies();
    parts.reader.put(core("limitranges"), { metadata: { namespace: "ns", name: "r" }, spec: { limits } } as KubeObject);
    return limitRanger(parts);
  };
  const container = (resources?: corev1.ResourceRequirements): KubeObject =>
    pod({ containers: [{ name: "c", ...(resources && { resources }) }] });

  it("fills in defaults, a container's own limit before the default request", async () => {
    const plugin = ranged({ type: "Container", default: { cpu: "1", memory: "1Gi" }, defaultRequest: { cpu: "100m" } });
    const filled = (await admit(plugin, { of: "/pods", namespace: "ns", object: container({ limits: { cpu: "500m" } }) })) as corev1.Pod;
    expect(filled.spec?.containers?.[0]?.resources).toEqual({
      limits: { cpu: "500m", memory: "1Gi" },
      requests: { cpu: "500m" },
    });
    const other = (await admit(plugin, { of: "/pods", namespace: "other", object: container() })) as corev1.Pod;
    expect(other.spec?.containers?.[0]?.resources).toBeUndefined();
  });

  it.each<[corev1.LimitRangeItem, corev1.ResourceRequirements, string]>([
    [
      { type: "Container", min: { cpu: "100m" } },
      { requests: { cpu: "50m" } },
      "minimum cpu usage per Container is 100m, but request is 50m",
    ],
    [{ type: "Container", min: { cpu: "100m" } }, {}, "minimum cpu usage per Container is 100m.  No request is specified"],
    [
      { type: "Container", max: { memory: "1Gi" } },
      { limits: { memory: "2Gi" } },
      "maximum memory usage per Container is 1Gi, but limit is 2Gi",
    ],
    [{ type: "Container", max: { memory: "1Gi" } }, {}, "maximum memory usage per Container is 1Gi.  No limit is specified"],
    [
      { type: "Container", maxLimitRequestRatio: { cpu: "2" } },
      { requests: { cpu: "100m" }, limits: { cpu: "300m" } },
      "cpu max limit to request ratio per Container is 2, but provided ratio is 3.000000",
    ],
    [{ type: "Pod", max: { cpu: "1" } }, { limits: { cpu: "2" } }, "maximum cpu usage per Pod is 1, but limit is 2"],
  ])("by %j refuses %j", async (item, resources, text) => {
    await expect(validate(ranged(item), { of: "/pods", namespace: "ns", object: container(resources) })).rejects.toMatchObject({
      status: { reason: "Forbidden", message: `pods "p" is forbidden: ${text}` },
    });
  });

  it("says on the pod what it set, and bounds the size of claims", async () => {
    const plugin = ranged({ type: "Container", default: { cpu: "1" }, defaultRequest: { cpu: "100m", memory: "1Mi" } });
    expect((await admit(plugin, { of: "/pods", namespace: "ns", object: container() }))?.metadata?.annotations).toEqual({
      "kubernetes.io/limit-ranger": "LimitRanger plugin set: cpu, memory request for container c; cpu limit for container c",
    });
    const claim = { metadata: { name: "v" }, spec: { resources: { requests: { storage: "10Gi" } } } };
    const small = ranged({ type: "PersistentVolumeClaim", max: { storage: "5Gi" } });
    await expect(validate(small, { of: "/persistentvolumeclaims", namespace: "ns", object: claim })).rejects.toThrow(
      'persistentvolumeclaims "v" is forbidden: maximum storage usage per PersistentVolumeClaim is 5Gi, but request is 10Gi',
    );
  });

  it("lists all problems in brackets", async () => {
    const plugin = ranged({ type: "Container", min: { cpu: "1" }, max: { cpu: "2" } });
    await expect(validate(plugin, { of: "/pods", namespace: "ns", object: container() })).rejects.toThrow(
      "[minimum cpu usage per Container is 1.  No request is specified, maximum cpu usage per Container is 2.  No limit is specified]",
    );
  });
});

describe("ServiceAccount", () => {
  const withAccount = (account: object = {}): AdmissionPlugin => {
    const parts = dependencies();
    parts.reader.put(core("serviceaccounts"), { metadata: { namespace: "ns", name: "default" }, ...account } as KubeObject);
    return serviceAccount(parts);
  };

  it("gives a pod its account, the account's token in every container, and its pull secrets", async () => {
    const plugin = withAccount({ imagePullSecrets: [{ name: "pull" }] });
    const { spec } = (await admit(plugin, {
      of: "/pods",
      namespace: "ns",
      object: pod({ initContainers: [{ name: "i" }] }),
    })) as corev1.Pod;
    const volume = spec?.volumes?.[0]?.name;
    expect(volume).toMatch(/^kube-api-access-[bcdfghjklmnpqrstvwxz2456789]{5}$/);
    const mount = [{ name: volume, readOnly: true, mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }];
    expect([spec?.containers?.[0]?.volumeMounts, spec?.initContainers?.[0]?.volumeMounts]).toEqual([mount, mount]);
    expect(spec?.volumes?.[0]?.projected?.sources).toEqual([
      { serviceAccountToken: { expirationSeconds: 3607, path: "token" } },
      { configMap: { name: "kube-root-ca.crt", items: [{ key: "ca.crt", path: "ca.crt" }] } },
      { downwardAPI: { items: [{ path: "namespace", fieldRef: { apiVersion: "v1", fieldPath: "metadata.namespace" } }] } },
    ]);
    expect([spec?.serviceAccountName, spec?.imagePullSecrets]).toEqual(["default", [{ name: "pull" }]]);
  });

  it.each([
    [{ automountServiceAccountToken: false }, {}, 0],
    [{ automountServiceAccountToken: false }, { automountServiceAccountToken: true }, 1],
    [{}, { automountServiceAccountToken: false }, 0],
    [{}, { containers: [{ name: "c", volumeMounts: [{ name: "own", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" }] }] }, 0],
  ])("with account %j and pod %j mounts %d tokens", async (account, spec, count) => {
    const admitted = (await admit(withAccount(account), { of: "/pods", namespace: "ns", object: pod(spec) })) as corev1.Pod;
    expect(admitted.spec?.volumes ?? []).toHaveLength(count);
  });

  it.each([
    [pod({ serviceAccountName: "x" }), 'pods "p" is forbidden: error looking up service account ns/x: serviceaccount "x" not found'],
    [
      pod({ serviceAccountName: "x" }, { "kubernetes.io/config.mirror": "h" }),
      'pods "p" is forbidden: a mirror pod may not reference service accounts',
    ],
    [
      pod({ volumes: [{ name: "s", secret: { secretName: "s" } }] }, { "kubernetes.io/config.mirror": "h" }),
      'pods "p" is forbidden: a mirror pod may not reference secrets',
    ],
    [
      pod(
        { volumes: [{ name: "s", projected: { sources: [{ serviceAccountToken: { path: "t" } }] } }] },
        { "kubernetes.io/config.mirror": "h" },
      ),
      'pods "p" is forbidden: a mirror pod may not use ServiceAccountToken volume projections',
    ],
  ])("refuses %j", async (object, message) => {
    await expect(admit(withAccount(), { of: "/pods", namespace: "ns", object })).rejects.toMatchObject({
      status: { reason: "Forbidden", message },
    });
  });

  /** Fires every timer at once. */
  const hurried: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after: (_delayMs, callback) => {
      queueMicrotask(callback);
      return { cancel: () => undefined };
    },
  };

  it("waits a while for a default account, which is made soon after its namespace", async () => {
    const { reader, ...rest } = dependencies();
    let asked = 0;
    const late = Object.assign(reader, {
      getFresh: () => Promise.resolve((asked += 1) < 10 ? undefined : ({ metadata: { namespace: "ns", name: "default" } } as never)),
    });
    await expect(
      admit(serviceAccount({ ...rest, reader: late, clock: hurried }), { of: "/pods", namespace: "ns", object: pod() }),
    ).resolves.toBeDefined();
    expect(asked).toBe(10);
  });

  it("refuses a pod whose default account does not come", async () => {
    await expect(
      admit(serviceAccount({ ...dependencies(), clock: hurried }), { of: "/pods", namespace: "ns", object: pod() }),
    ).rejects.toMatchObject({
      status: { message: 'pods "p" is forbidden: error looking up service account ns/default: serviceaccount "default" not found' },
    });
  });

  it("leaves a mirror pod as its node made it", async () => {
    const object = pod({}, { "kubernetes.io/config.mirror": "h" });
    const before = JSON.stringify(object);
    expect(JSON.stringify(await admit(withAccount(), { of: "/pods", namespace: "ns", object }))).toBe(before);
  });
});

describe("Priority", () => {
  const classes = (): AdmissionPlugin => {
    const parts = dependencies();
    const of = { group: "scheduling.k8s.io", resource: "priorityclasses" };
    parts.reader.put(
      of,
      { metadata: { name: "high" }, value: 1000, preemptionPolicy: "Never" } as unknown as KubeObject,
      { metadata: { name: "usual" }, value: 10, globalDefault: true } as unknown as KubeObject,
      { metadata: { name: "lower" }, value: 5, globalDefault: true } as unknown as KubeObject,
    );
    return priority(parts);
  };

  it.each([
    [{ priorityClassName: "high" }, { priorityClassName: "high", priority: 1000, preemptionPolicy: "Never" }],
    [{}, { priorityClassName: "lower", priority: 5, preemptionPolicy: "PreemptLowerPriority" }],
    [{ priorityClassName: "high", priority: 1000 }, { priority: 1000 }],
  ])("of %j makes %j", async (spec, expected) => {
    expect(((await admit(classes(), { of: "/pods", object: pod(spec) })) as corev1.Pod).spec).toMatchObject(expected);
  });

  it("is nothing where no class says otherwise", async () => {
    expect(((await admit(priority(dependencies()), { of: "/pods", object: pod() })) as corev1.Pod).spec).toMatchObject({ priority: 0 });
  });

  it.each<[Partial<corev1.PodSpec>, string]>([
    [{ priorityClassName: "none" }, "no PriorityClass with name none was found"],
    [
      { priority: 7 },
      "the integer value of priority (7) must not be provided in pod spec; priority admission controller computed 5 from the given PriorityClass name",
    ],
    [
      { priorityClassName: "high", preemptionPolicy: "PreemptLowerPriority" },
      "the string value of PreemptionPolicy (PreemptLowerPriority) must not be provided in pod spec; priority admission controller computed Never from the given PriorityClass name",
    ],
  ])("refuses %j", async (spec, text) => {
    await expect(admit(classes(), { of: "/pods", object: pod(spec) })).rejects.toMatchObject({
      status: { reason: "Forbidden", message: `pods "p" is forbidden: ${text}` },
    });
  });
});

describe("priority classes", () => {
  it("have one default, and pods keep what they were given when they are replaced", async () => {
    const parts = dependencies();
    const of = "scheduling.k8s.io/priorityclasses";
    const usual = { metadata: { name: "usual" }, value: 10, globalDefault: true };
    parts.reader.put({ group: "scheduling.k8s.io", resource: "priorityclasses" }, usual as unknown as KubeObject);
    await expect(validate(priority(parts), { operation: "UPDATE", of, object: usual, old: usual })).resolves.toBeUndefined();
    await expect(validate(priority(parts), { of, object: { ...usual, metadata: { name: "other" } } })).rejects.toThrow(
      'priorityclasses.scheduling.k8s.io "other" is forbidden: PriorityClass usual is already marked as default. Only one default can exist',
    );
    await expect(validate(priority(parts), { of, object: usual })).rejects.toThrow("is already marked as default");
    const old = pod({ priority: 10, preemptionPolicy: "Never" });
    const replaced = (await admit(priority(parts), { operation: "UPDATE", of: "/pods", object: pod(), old })) as corev1.Pod;
    expect(replaced.spec).toMatchObject({ priority: 10, preemptionPolicy: "Never" });
  });
});

describe("secrets of pods", () => {
  const account = { metadata: { name: "a", annotations: { "kubernetes.io/enforce-mountable-secrets": "true" } }, secrets: [{ name: "s" }] };
  const check = (spec: object, facts: Partial<WriteFacts> = {}): Promise<void> => {
    const parts = dependencies();
    parts.reader.put(core("serviceaccounts"), { ...account, metadata: { ...account.metadata, namespace: "ns" } } as unknown as KubeObject);
    const object = pod({ serviceAccountName: "a", ...spec });
    return validate(serviceAccount(parts), { of: "/pods", namespace: "ns", object, ...facts });
  };
  const uses = (name: string): object => ({ name: "c", env: [{ name: "E", valueFrom: { secretKeyRef: { name, key: "k" } } }] });

  it("are those that their service account names, where it says so", async () => {
    await expect(check({ containers: [uses("s")], volumes: [{ name: "v", secret: { secretName: "s" } }] })).resolves.toBeUndefined();
    const refusals: [object, string, Partial<WriteFacts>?][] = [
      [{ containers: [uses("t")] }, 'container c with envVar E referencing secret.secretName="t"'],
      [{ volumes: [{ name: "v", secret: { secretName: "t" } }] }, 'volume with secret.secretName="t"'],
      [{ imagePullSecrets: [{ name: "s" }] }, 'imagePullSecrets[0].name="s"'],
      [
        { ephemeralContainers: [uses("t")] },
        "ephemeral container c with envVar E",
        { operation: "UPDATE", of: "/pods/ephemeralcontainers" },
      ],
    ];
    for (const [spec, text, facts] of refusals) await expect(check(spec, facts)).rejects.toThrow(`pods "p" is forbidden: ${text}`);
  });
});

describe("DefaultTolerationSeconds", () => {
  const added = (key: string, tolerationSeconds: number): object => ({ key, operator: "Exists", effect: "NoExecute", tolerationSeconds });
  const notReady = "node.kubernetes.io/not-ready";
  const unreachable = "node.kubernetes.io/unreachable";

  it.each<[corev1.Toleration[], object[]]>([
    [[], [added(notReady, 20), added(unreachable, 40)]],
    [[{ key: notReady, operator: "Exists", effect: "NoExecute", tolerationSeconds: 5 }], [added(notReady, 5), added(unreachable, 40)]],
    [[{ operator: "Exists" }], [{ operator: "Exists" }]],
    [
      [{ key: notReady, operator: "Exists", effect: "NoSchedule" }],
      [{ key: notReady, operator: "Exists", effect: "NoSchedule" }, added(notReady, 20), added(unreachable, 40)],
    ],
  ])("to %j adds what is missing, with the seconds of the flags", async (tolerations, expected) => {
    const plugin = defaultTolerationSeconds({ notReady: 20, unreachable: 40 });
    expect(((await admit(plugin, { of: "/pods", object: pod({ tolerations }) })) as corev1.Pod).spec?.tolerations).toEqual(expected);
  });
});

describe("TaintNodesByCondition", () => {
  it("taints a new node as not ready, once", async () => {
    const taint = { key: "node.kubernetes.io/not-ready", effect: "NoSchedule" };
    const taints = async (spec: object): Promise<unknown> =>
      ((await admit(taintNodesByCondition, { of: "/nodes", object: { metadata: { name: "n" }, spec } })) as corev1.Node).spec?.taints;
    expect([await taints({}), await taints({ taints: [taint] })]).toEqual([[taint], [taint]]);
  });
});

describe("default classes", () => {
  const marked = (annotation: string, name: string, creationTimestamp: string): KubeObject =>
    ({ metadata: { name, creationTimestamp, annotations: { [annotation]: "true" } } }) as KubeObject;

  it("are the newest of those that are marked, for objects that name none", async () => {
    const parts = dependencies();
    const [storage, ingress] = ["storageclass.kubernetes.io/is-default-class", "ingressclass.kubernetes.io/is-default-class"];
    parts.reader.put(
      { group: "storage.k8s.io", resource: "storageclasses" },
      marked(storage, "old", "2025-01-01T00:00:00Z"),
      marked(storage, "new", "2026-01-01T00:00:00Z"),
    );
    parts.reader.put({ group: "networking.k8s.io", resource: "ingressclasses" }, marked(ingress, "nginx", "2025-01-01T00:00:00Z"));
    const claimed = async (object: object): Promise<unknown> =>
      ((await admit(defaultStorageClass(parts), { of: "/persistentvolumeclaims", object })) as corev1.PersistentVolumeClaim).spec
        ?.storageClassName;
    expect([await claimed({ spec: {} }), await claimed({ spec: { storageClassName: "" } })]).toEqual(["new", ""]);
    const ingressOf = async (object: object): Promise<unknown> =>
      ((await admit(defaultIngressClass(parts), { of: "networking.k8s.io/ingresses", object })) as { spec?: { ingressClassName?: string } })
        .spec?.ingressClassName;
    expect([
      await ingressOf({ spec: {} }),
      await ingressOf({ metadata: { annotations: { "kubernetes.io/ingress.class": "x" } }, spec: {} }),
    ]).toEqual(["nginx", undefined]);
  });
});

describe("pods on their nodes", () => {
  const node = (about: object): KubeObject =>
    ({ metadata: { name: "n", labels: { "topology.kubernetes.io/zone": "a", other: "b", ...about } } }) as KubeObject;
  const withNode = (about: object, status: object = {}): AdmissionDependencies => {
    const parts = dependencies();
    parts.reader.put(core("nodes"), { ...node(about), status } as KubeObject);
    return parts;
  };

  it("get the labels of the node's place, when they are bound and when they are made there", async () => {
    const plugin = podTopologyLabels(withNode({}));
    const labelsOf = async (facts: WriteFacts): Promise<unknown> => (await admit(plugin, facts))?.metadata?.labels;
    const place = { "topology.kubernetes.io/zone": "a" };
    expect(await labelsOf({ of: "/pods/binding", object: { target: { kind: "Node", name: "n" } } })).toEqual(place);
    expect(await labelsOf({ of: "/pods", object: pod({ nodeName: "n" }) })).toEqual(place);
    expect(await labelsOf({ of: "/pods", object: pod() })).toBeUndefined();
    expect(await labelsOf({ of: "/pods", object: pod({ nodeName: "gone" }) })).toBeUndefined();
  });

  it("change their pod-level resources only on a node that declares the feature", async () => {
    const sized = (cpu: string): KubeObject => pod({ nodeName: "n", resources: { requests: { cpu } } });
    const resize = (declaredFeatures: string[], cpu: string): Promise<void> =>
      validate(declaredFeatureValidator(withNode({}, { declaredFeatures })), {
        operation: "UPDATE",
        of: "/pods/resize",
        old: sized("1"),
        object: sized(cpu),
      });
    await expect(resize([], "1")).resolves.toBeUndefined();
    await expect(resize(["InPlacePodLevelResourcesVerticalScaling"], "2")).resolves.toBeUndefined();
    await expect(resize([], "2")).rejects.toThrow(
      'requires features InPlacePodLevelResourcesVerticalScaling which are not available on node "n"',
    );
  });

  it("grow no larger than the node, and on Linux only", async () => {
    const sized = (cpu: string): KubeObject => pod({ nodeName: "n", containers: [{ name: "c", resources: { requests: { cpu } } }] });
    const resize = (about: object, cpu: string): Promise<void> =>
      validate(podResizeValidator(withNode(about, { allocatable: { cpu: "2", memory: "1Gi" } })), {
        operation: "UPDATE",
        of: "/pods/resize",
        old: sized("1"),
        object: sized(cpu),
      });
    await expect(resize({}, "2")).resolves.toBeUndefined();
    await expect(resize({}, "2007m")).rejects.toThrow("requested: 2007,");
    const heavy = sized("2");
    Object.assign((heavy as corev1.Pod).spec ?? {}, { overhead: { cpu: "1" } });
    const plugin = podResizeValidator(withNode({}, { allocatable: { cpu: "2" } }));
    await expect(validate(plugin, { operation: "UPDATE", of: "/pods/resize", old: sized("1"), object: heavy })).rejects.toThrow(
      "requested: 3000,",
    );
    await expect(resize({}, "2500m")).rejects.toMatchObject({
      status: {
        message: `pods "p" is forbidden: node didn't have enough allocatable resources: cpu, requested: 2500, allocatable: 2000`,
        details: { causes: [{ reason: "NodeCapacity" }] },
      },
    });
    await expect(resize({ "kubernetes.io/os": "windows" }, "2")).rejects.toMatchObject({
      status: { message: expect.stringContaining('pod resize is only supported on linux nodes, node "n" is "windows"') },
    });
  });
});

describe("createAdmission()", () => {
  it.each([
    ["1.34", []],
    ["1.35", ["PodTopologyLabels"]],
    ["1.36", ["PodTopologyLabels", "NodeDeclaredFeatureValidator", "PodResizeValidator"]],
  ])("has the plugins of Kubernetes %s", (release, expected) => {
    const { plugins } = createAdmission({ ...dependencies(), emulation: { release, gates: {} } });
    expect(plugins.map(({ name }) => name).filter((name) => /Topology|Validator/.test(name))).toEqual(expected);
  });

  it("keeps upstream's order, adds and leaves out as told, and knows no other names", () => {
    const parts = dependencies();
    const names = createAdmission({ ...parts, enabled: ["NodeRestriction"], disabled: ["LimitRanger"] }).plugins.map(({ name }) => name);
    expect(names).toEqual([
      "RBACEscalation",
      "DeviceClaims",
      "ExpressionCheck",
      "NamespaceLifecycle",
      "ServiceAccount",
      "NodeRestriction",
      "TaintNodesByCondition",
      "PodSecurity",
      "Priority",
      "DefaultTolerationSeconds",
      "DefaultStorageClass",
      "StorageObjectInUseProtection",
      "PersistentVolumeClaimResize",
      "RuntimeClass",
      "CertificateApproval",
      "CertificateSigning",
      "ClusterTrustBundleAttest",
      "CertificateSubjectRestriction",
      "DefaultIngressClass",
      "PodTopologyLabels",
      "NodeDeclaredFeatureValidator",
      "PodResizeValidator",
      "MutatingAdmissionPolicy",
      "MutatingAdmissionWebhook",
      "ValidatingAdmissionPolicy",
      "ValidatingAdmissionWebhook",
      "InertKinds",
      "ResourceQuota",
    ]);
    expect(createAdmission(parts).plugins.map(({ name }) => name)).not.toContain("NodeRestriction");
    expect(() => createAdmission({ ...parts, enabled: ["Nonsense"] })).toThrow('Unknown admission plugin "Nonsense"');
    expect(() => createAdmission({ ...parts, enabled: ["Priority"], disabled: ["Priority"] })).toThrow("overlapped");
    expect(() => createAdmission({ ...parts, enabled: ["EventRateLimit"] })).toThrow("needs a configuration");
  });
});

describe("AdmissionChain", () => {
  it("runs plugins in order, passes refusals on, and hides what went wrong inside one", async () => {
    const seen: string[] = [];
    const plugin = (name: string, admitting?: () => void): AdmissionPlugin => ({
      name,
      handles: (operation) => operation === "CREATE",
      admit: () => {
        seen.push(name);
        admitting?.();
      },
    });
    const refusal = newForbidden(core("pods"), "p", "no");
    const write = testWrite({ of: "/pods", object: pod() });
    await new AdmissionChain([plugin("a"), plugin("b")]).admit(write);
    await new AdmissionChain([plugin("c")]).admit(testWrite({ operation: "DELETE", of: "/pods" }));
    expect(seen).toEqual(["a", "b"]);
    const failing = (error: Error): Promise<void> =>
      new AdmissionChain([
        plugin("x", () => {
          throw error;
        }),
      ]).admit(write);
    await expect(failing(refusal)).rejects.toBe(refusal);
    await expect(failing(new Error("bug"))).rejects.toMatchObject({ status: { reason: "InternalError" } });
  });
});
