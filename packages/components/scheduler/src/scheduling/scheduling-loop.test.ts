import { resources } from "@lenj/client";
import type { corev1, resourcev1 } from "@lenj/proto/k8s";
import { parseExtenders } from "@lenj/scheduler-framework/config";
import { defaultPlugins } from "@lenj/scheduler-framework/plugins";
import { pod, start } from "../testing/test-loop.js";
import { Extender, type ExtenderTransport } from "./extender.js";

describe("scheduling loop", () => {
  it("fails on a preference that does not parse, but only if there are nodes to choose from", async () => {
    const { client, pass, close, read } = await start(["n1", "n2"]);
    const preference = { matchExpressions: [{ key: "version", operator: "Gt" as const, values: ["1.5"] }] };
    const affinity = { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] } };
    await client.seed(resources.pods, pod("filler", 0, "500m", { nodeName: "n1" }), pod("small", 0, "0", { affinity }));
    await pass(0);
    const message = `running PreScore plugin "NodeAffinity": [0].matchExpressions[0].values[0]: Invalid value: "1.5": for 'Gt', 'Lt' operators, the value must be an integer`;
    expect(read("small")?.status?.conditions).toMatchObject([{ reason: "SchedulerError", message }]);
    await client.seed(resources.pods, pod("large", 0, "800m", { affinity }));
    await pass(0);
    expect(read("large")?.spec?.nodeName).toBe("n2");
    await close();
  });

  it("marks and evicts the less important, and keeps their room for the pod it was made for", async () => {
    const { client, events, pass, close, read } = await start(["n1"]);
    await client.seed(resources.pods, pod("low", 1));
    await pass(0);
    expect(read("low")?.spec?.nodeName).toBe("n1");
    await client.seed(resources.pods, pod("urgent", 100));
    await pass(0);
    expect(read("urgent")?.status?.nominatedNodeName).toBe("n1");
    expect(read("low")).toMatchObject({
      metadata: { deletionTimestamp: expect.anything() },
      status: {
        conditions: expect.arrayContaining([
          expect.objectContaining({ type: "DisruptionTarget", status: "True", reason: "PreemptionByScheduler" }),
        ]),
      },
    });
    // Comes first when the room is free, while the urgent one is still backing off, and must not take it.
    await client.seed(resources.pods, pod("greedy", 50));
    await client.delete(resources.pods, { namespace: "shop", name: "low" }, { gracePeriodSeconds: 0 });
    await pass(0);
    expect([read("greedy")?.spec?.nodeName, read("urgent")?.spec?.nodeName]).toEqual([undefined, "n1"]);
    expect(events.filter((event) => event.startsWith("Preempted"))).toEqual(["Preempted low"]);
    await close();
  });

  it("tries a pod again once all its victims are gone, and gives room that it does not need any more to others", async () => {
    const { client, events, pass, close, read } = await start(["n1"]);
    for (const name of ["a", "b"]) await client.seed(resources.pods, pod(name, 1, "400m"));
    await pass(0);
    await client.seed(resources.pods, pod("urgent", 100));
    await pass(0);
    await client.seed(resources.pods, pod("next", 50));
    const end = (name: string) => client.delete(resources.pods, { namespace: "shop", name }, { gracePeriodSeconds: 0 });
    await end("a");
    await pass(5_000);
    expect(events.filter((event) => event === "FailedScheduling urgent")).toHaveLength(1);
    await end("b");
    await pass(0);
    await pass(0);
    expect([read("urgent")?.spec?.nodeName, read("next")?.spec?.nodeName]).toEqual(["n1", undefined]);
    await end("urgent");
    await pass(10_000);
    expect(read("next")?.spec?.nodeName).toBe("n1");
    await close();
  });

  it("lets others have the room that was made for a pod that is gone", async () => {
    const { client, pass, close, read } = await start(["n1"]);
    await client.seed(resources.pods, pod("low", 1));
    await pass(0);
    await client.seed(resources.pods, pod("urgent", 100));
    await pass(0);
    await client.seed(resources.pods, pod("next", 50));
    await pass(0);
    await client.delete(resources.pods, { namespace: "shop", name: "low" }, { gracePeriodSeconds: 0 });
    await client.delete(resources.pods, { namespace: "shop", name: "urgent" }, { gracePeriodSeconds: 0 });
    await pass(2_000);
    expect(read("next")?.spec?.nodeName).toBe("n1");
    await close();
  });

  it("clears a nomination once preemption cannot help", async () => {
    const { client, pass, close, read } = await start(["n1"]);
    await client.seed(
      resources.pods,
      { ...pod("huge", 100, "2"), status: { nominatedNodeName: "n1" } } as corev1.Pod,
      pod("small", 1, "100m"),
    );
    await pass(0);
    await pass(0);
    expect([read("huge")?.status?.nominatedNodeName, read("small")?.spec?.nodeName]).toEqual([undefined, "n1"]);
    await close();
  });

  it("gives the room of a pod that has shrunk to another, and keeps none for a resize that is infeasible", async () => {
    const { client, pass, close, read } = await start(["n1"]);
    const holding = (cpu: string) => ({
      containerStatuses: [{ name: "c", ready: true, restartCount: 0, image: "c", imageID: "", resources: { requests: { cpu } } }],
    });
    const conditions = [{ type: "PodResizePending", status: "True", reason: "Infeasible" }];
    await client.seed(resources.pods, {
      ...pod("old", 0, "9", { nodeName: "n1" }),
      status: { conditions, ...holding("800m") },
    } as corev1.Pod);
    await client.seed(resources.pods, pod("new", 0));
    await pass(0);
    expect(read("new")?.spec?.nodeName).toBeUndefined();
    const body = { status: holding("100m") };
    await client.patch(resources.pods, { namespace: "shop", name: "old" }, { type: "merge", body }, { subresource: "status" });
    await pass(0);
    expect(read("new")?.spec?.nodeName).toBe("n1");
    await close();
  });

  it("nominates the node while a volume is provisioned, and starts again if the provisioner takes the node back", async () => {
    const { client, pass, close, read } = await start(["n1"]);
    const key = { namespace: "shop", name: "data" };
    await client.seed(resources.storageClasses, {
      metadata: { name: "late" },
      provisioner: "example.com/disk",
      volumeBindingMode: "WaitForFirstConsumer",
    } as object);
    await client.create<corev1.PersistentVolumeClaim>(resources.persistentVolumeClaims, {
      metadata: key,
      spec: { storageClassName: "late", accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } },
    });
    await pass(0);
    await client.seed(resources.pods, pod("db", 0, "100m", { volumes: [{ name: "v", persistentVolumeClaim: { claimName: "data" } }] }));
    await pass(0);
    expect(read("db")?.status?.nominatedNodeName).toBe("n1");
    await client.patch(resources.persistentVolumeClaims, key, { type: "merge", body: { metadata: { annotations: null } } });
    await pass(100);
    expect(read("db")?.status?.nominatedNodeName).toBeUndefined();
    expect(read("db")?.status?.conditions).toMatchObject([
      {
        reason: "SchedulerError",
        message: 'running PreBind plugin "VolumeBinding": binding volumes: selectedNode annotation reset for PVC "data"',
      },
    ]);
    await pass(1_000);
    expect(client.objects(resources.persistentVolumeClaims)[0]?.metadata?.annotations).toEqual({
      "volume.kubernetes.io/selected-node": "n1",
    });
    // The pod follows the claim's status, which the controller writes last.
    const change = async (body: object, options = {}): Promise<string | undefined> => {
      await client.patch(resources.persistentVolumeClaims, key, { type: "merge", body }, options);
      await pass(100);
      return read("db")?.spec?.nodeName;
    };
    await client.seed(resources.persistentVolumes, { metadata: { name: "pv" } });
    await change({ status: { phase: "Pending" } }, { subresource: "status" });
    const annotations = { "pv.kubernetes.io/bind-completed": "yes" };
    expect(await change({ metadata: { annotations }, spec: { volumeName: "pv" } })).toBeUndefined();
    expect(await change({ status: { phase: "Bound" } }, { subresource: "status" })).toBe("n1");
    await close();
  });

  it("places each pod by the profile that it names, and leaves those of other schedulers alone", async () => {
    const careless = defaultPlugins.filter(({ name }) => name !== "NodeResourcesFit");
    const { client, events, pass, close, read } = await start(
      ["n1"],
      [],
      [{ schedulerName: "careless", plugins: careless, isPreempting: false }],
    );
    await client.seed(resources.pods, pod("plain", 0, "5"), pod("bold", 0, "5", { schedulerName: "careless" }));
    await client.seed(resources.pods, pod("foreign", 0, "0", { schedulerName: "other" }));
    await pass(0);
    expect(["plain", "bold", "foreign"].map((name) => read(name)?.spec?.nodeName)).toEqual([undefined, "n1", undefined]);
    expect(events.sort()).toEqual(["FailedScheduling plain", "Scheduled bold"]);
    await close();
  });

  it("tries a refused pod again only after a change that can help it", async () => {
    const { client, events, pass, close, read } = await start(["n1"]);
    const label = async (disk: string): Promise<void> => {
      await client.patch(resources.nodes, { name: "n1" }, { type: "merge", body: { metadata: { labels: { disk } } } });
      await pass(20_000);
    };
    await client.seed(resources.pods, pod("picky", 0, "100m", { nodeSelector: { disk: "ssd" } }));
    await pass(0);
    await label("hdd");
    expect(events).toEqual(["FailedScheduling picky"]);
    await label("ssd");
    expect(read("picky")?.spec?.nodeName).toBe("n1");
    await close();
  });

  it("B2 binds others while a binding is under way, and gives its room away when it fails", async () => {
    const { client, link, pass, close, read } = await start(["n1"]);
    let refuse = (_error: Error): void => {};
    const refusal = new Promise<never>((_resolve, reject) => {
      refuse = reject;
    });
    const create = link.create.bind(link);
    link.create = (resource, object, options) => (options?.name === "slow" ? refusal : create(resource, object, options));
    const nodes = (): unknown[] => ["slow", "small", "rival"].map((name) => read(name)?.spec?.nodeName);
    await client.seed(resources.pods, pod("slow", 0));
    await pass(0);
    await client.seed(resources.pods, pod("small", 0, "100m"), pod("rival", 0));
    await pass(2_000);
    expect(nodes()).toEqual([undefined, "n1", undefined]);
    refuse(new Error("no answer"));
    await pass(0);
    expect(nodes()).toEqual([undefined, "n1", "n1"]);
    await close();
  });

  it("finds devices for a pod's claims, writes them down, and gives them back when nobody can use them", async () => {
    const { client, pass, close, read } = await start(["n1", "n2"]);
    const of = (resource: string) => ({ group: "resource.k8s.io", version: "v1", resource });
    const why = (name: string) => read(name)?.status?.conditions?.find(({ type }) => type === "PodScheduled")?.message;
    const needs = (claim: string) => ({ resourceClaims: [{ name: "card", resourceClaimName: claim }] });
    const claim = (name: string) => ({
      metadata: { name, namespace: "shop", uid: name },
      spec: { devices: { requests: [{ name: "r", exactly: { deviceClassName: "gpu", allocationMode: "ExactCount", count: 1 } }] } },
    });
    await client.seed(resources.pods, pod("first", 0, "100m", needs("one")));
    await pass(0);
    // It is not tried before its claim exists.
    expect(why("first")).toBeUndefined();
    await client.seed(of("resourceclaims"), claim("one"));
    await pass(2_000);
    expect(why("first")).toContain("request r: device class gpu does not exist");
    const pool = { name: "n2", generation: 1, resourceSliceCount: 1 };
    const spec = { driver: "gpu.example.com", pool, nodeName: "n2", devices: [{ name: "only" }] };
    await client.seed(of("resourceslices"), { metadata: { name: "s" }, spec } as object);
    await client.seed(of("deviceclasses"), { metadata: { name: "gpu" }, spec: {} } as object);
    await pass(5_000);
    expect(read("first")?.spec?.nodeName).toBe("n2");
    const now = await client.get<resourcev1.ResourceClaim>(of("resourceclaims"), { namespace: "shop", name: "one" });
    expect(now.metadata?.finalizers).toEqual(["resource.kubernetes.io/delete-protection"]);
    expect(now.status).toMatchObject({ allocation: { devices: { results: [{ device: "only" }] } }, reservedFor: [{ name: "first" }] });
    await client.seed(of("resourceclaims"), claim("two"));
    await client.seed(resources.pods, pod("second", 0, "100m", needs("two")));
    await pass(0);
    expect(why("second")).toContain("2 cannot allocate all claims. still not schedulable, preemption:");
    await close();
  });

  it("finds devices for extended resources that a device class stands behind", async () => {
    const { client, pass, close, read } = await start(["n1", "n2"]);
    const of = (resource: string) => ({ group: "resource.k8s.io", version: "v1", resource });
    const gpus = (count: string) => ({ requests: { "example.com/gpu": count } });
    const needs = (count: string) => ({ containers: [{ name: "c", resources: gpus(count) }] });
    await client.seed(resources.pods, pod("first", 0, "", needs("2")));
    await pass(0);
    const why = (name: string) => read(name)?.status?.conditions?.find(({ type }) => type === "PodScheduled")?.message;
    expect(why("first")).toContain("2 Insufficient example.com/gpu");
    const pool = { name: "n2", generation: 1, resourceSliceCount: 1 };
    const spec = { driver: "gpu.example.com", pool, nodeName: "n2", devices: ["a", "b", "c"].map((name) => ({ name })) };
    await client.seed(of("resourceslices"), { metadata: { name: "s" }, spec } as object);
    await client.seed(of("deviceclasses"), { metadata: { name: "gpu" }, spec: { extendedResourceName: "example.com/gpu" } } as object);
    await pass(5_000);
    expect(read("first")?.spec?.nodeName).toBe("n2");
    const [claim, ...others] = client.objects<resourcev1.ResourceClaim>(of("resourceclaims"));
    expect(others).toEqual([]);
    expect(claim?.status?.allocation?.devices?.results?.map(({ device }) => device)).toEqual(["a", "b"]);
    expect(claim?.status?.reservedFor).toMatchObject([{ name: "first" }]);
    expect(read("first")?.status?.extendedResourceClaimStatus).toEqual({
      resourceClaimName: claim?.metadata?.name,
      requestMappings: [{ containerName: "c", resourceName: "example.com/gpu", requestName: "container-0-request-0" }],
    });
    // One is left.
    await client.seed(resources.pods, pod("second", 0, "", needs("2")));
    await pass(0);
    expect(why("second")).toContain("cannot allocate all claims");
    await client.seed(resources.pods, pod("third", 0, "", needs("1")));
    await pass(0);
    expect(read("third")?.spec?.nodeName).toBe("n2");
    await close();
  });

  it("leaves pods that ask for its resources to an extender, and others alone", async () => {
    const settings = { urlPrefix: "http://extender", filterVerb: "filter", bindVerb: "bind", nodeCacheCapable: true };
    const managedResources = [{ name: "example.com/snow", ignoredByScheduler: true }];
    const [known] = parseExtenders([{ ...settings, managedResources }], Number);
    let isWell = false;
    const bound: unknown[] = [];
    const answer: ExtenderTransport = async (verb, body) => {
      if (!isWell) throw new Error("the extender is asleep");
      if (verb === "bind") bound.push(body);
      return Promise.resolve(verb === "filter" ? { NodeNames: ["n2"] } : {});
    };
    const { client, pass, close, read } = await start(["n1", "n2"], known === undefined ? [] : [new Extender(known, answer)]);
    const snow = { requests: { "example.com/snow": "1" } };
    await client.seed(resources.pods, pod("plain", 0));
    await client.seed(resources.pods, pod("snowy", 0, "100m", { containers: [{ name: "c", resources: snow }] }));
    await pass(0);
    expect(read("plain")?.spec?.nodeName).toMatch(/^n/);
    const condition = () => read("snowy")?.status?.conditions?.find(({ type }) => type === "PodScheduled");
    expect(condition()).toMatchObject({ status: "False", reason: "SchedulerError", message: "the extender is asleep" });
    isWell = true;
    await pass(1_000);
    expect(bound).toEqual([expect.objectContaining({ PodName: "snowy", PodNamespace: "shop", Node: "n2" })]);
    await close();
  });
});
