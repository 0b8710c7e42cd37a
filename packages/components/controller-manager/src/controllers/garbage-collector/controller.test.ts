import type { TestServer } from "@lenj/apiserver/testing";
import { ApiError, type KubeObject, resources, type ServedResource } from "@lenj/client";
import type { appsv1, corev1, metav1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { testResources } from "../../testing/test-resources.js";
import { createGarbageCollector } from "./controller.js";

const template = { metadata: { labels: { app: "web" } }, spec: { containers: [{ name: "web", image: "web:1" }] } };
const spec = { selector: { matchLabels: { app: "web" } }, template };
const deployment: appsv1.Deployment = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "web", namespace: "shop" }, spec };
const podNamed = (name: string, about: metav1.ObjectMeta = {}): corev1.Pod => ({
  metadata: { name, namespace: "shop", ...about },
  spec: template.spec,
});

async function create(
  client: TestServer,
  kind: "replicaSets" | "pods",
  name: string,
  owner: KubeObject,
  blockOwnerDeletion = true,
): Promise<KubeObject> {
  const { apiVersion = "", kind: ownerKind = "", metadata } = owner;
  const reference = {
    apiVersion,
    kind: ownerKind,
    name: metadata?.name ?? "",
    uid: metadata?.uid ?? "",
    controller: true,
    blockOwnerDeletion,
  };
  const pod = podNamed(name, { ownerReferences: [reference] });
  return client.create<KubeObject>(resources[kind], kind === "pods" ? pod : ({ ...pod, spec } as KubeObject));
}

async function chain(): Promise<TestCluster> {
  const cluster = await startTestCluster({ controllers: [createGarbageCollector] });
  const top = await cluster.client.create(resources.deployments, deployment);
  const middle = await create(cluster.client, "replicaSets", "web-1", top);
  await create(cluster.client, "pods", "web-1-a", middle);
  await cluster.pass(1_000);
  return cluster;
}

const key = { namespace: "shop", name: "web" };
const left = ({ client }: TestCluster): number[] =>
  [resources.deployments, resources.replicaSets, resources.pods].map((gvr) => client.objects(gvr).length);

describe("garbage collector", () => {
  it("lets be what has an owner", async () => {
    const cluster = await chain();
    await cluster.pass(10_000);
    expect(left(cluster)).toEqual([1, 1, 1]);
    await cluster.close();
  });

  it.each([
    ["of another kind", "shop", "ReplicaSet"],
    ["in another namespace", "default", "Deployment"],
  ])("deletes an object whose owner's UID and name are those of an object %s", async (_, namespace, kind) => {
    const cluster = await chain();
    const uid = cluster.client.objects(resources.deployments)[0]?.metadata?.uid ?? "";
    const ownerReferences = [{ apiVersion: "apps/v1", kind, name: "web", uid }];
    await cluster.client.create(resources.pods, podNamed("stray", { namespace, ownerReferences }));
    await cluster.pass(1_000);
    expect(left(cluster)).toEqual([1, 1, 1]);
    await cluster.close();
  });

  it("reports a reference to an owner in another namespace, also from a cluster-scoped object", async () => {
    const cluster = await chain();
    const uid = cluster.client.objects(resources.deployments)[0]?.metadata?.uid ?? "";
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid }];
    await cluster.client.create(resources.pods, podNamed("stray", { namespace: "default", ownerReferences }));
    await cluster.client.create(resources.nodes, { metadata: { name: "tall", ownerReferences } });
    await cluster.pass(1_000);
    const event = (name: string, namespace: string): object => ({
      involvedObject: { name },
      reason: "OwnerRefInvalidNamespace",
      message: `ownerRef [apps/v1/Deployment, namespace: ${namespace}, name: web, uid: ${uid}] does not exist in namespace "${namespace}"`,
    });
    expect(cluster.client.objects(resources.events)).toMatchObject([event("stray", "default"), event("tall", "")]);
    await cluster.close();
  });

  it.each([
    ["apps/v1beta2", "Deployment", 1],
    ["apps/v1", "deployment", 0],
  ])("of the dependents of a missing %s %s, leaves %d", async (apiVersion, kind, count) => {
    const cluster = await startTestCluster({ controllers: [createGarbageCollector] });
    await cluster.client.create(resources.pods, podNamed("p", { ownerReferences: [{ apiVersion, kind, name: "web", uid: "gone" }] }));
    await cluster.pass(60_000);
    expect(cluster.client.objects(resources.pods)).toHaveLength(count);
    await cluster.close();
  });

  it("orphans dependents that it has yet to see when it starts", async () => {
    let finishList = (): void => {};
    const listed = new Promise<void>((resolve) => {
      finishList = resolve;
    });
    const cluster = await startTestCluster({
      controllers: [createGarbageCollector],
      between: (client) =>
        new Proxy(client, {
          get: (target, verb: "list" | "get") =>
            verb === "list"
              ? async (...args: Parameters<typeof client.list>) => {
                  if (args[0].resource === "replicasets") await listed;
                  return target.list(...args);
                }
              : target[verb].bind(target),
        }),
      seed: async (client) => {
        await create(client, "replicaSets", "web-1", await client.create(resources.deployments, deployment));
        await client.delete(resources.deployments, key, { propagationPolicy: "Orphan" });
      },
    });
    await cluster.pass(1_000);
    finishList();
    await cluster.pass(1_000);
    expect(left(cluster)).toEqual([0, 1, 0]);
    await cluster.close();
  });

  it("keeps a cluster-scoped object that names a namespaced owner", async () => {
    const cluster = await chain();
    const uid = cluster.client.objects(resources.deployments)[0]?.metadata?.uid ?? "";
    const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "web", uid }];
    await cluster.client.create(resources.nodes, { metadata: { name: "kept", ownerReferences } });
    await cluster.client.delete(resources.deployments, key);
    await cluster.pass(1_000);
    expect([...left(cluster), cluster.client.objects(resources.nodes).length]).toEqual([0, 0, 0, 1]);
    await cluster.close();
  });

  it("asks nothing at its start about objects that are listed before their owner", async () => {
    const seed = async (client: TestServer): Promise<void> => {
      const owner = await client.create(resources.pods, { apiVersion: "v1", kind: "Pod", ...podNamed("z") });
      for (const name of ["a", "b", "c"]) await create(client, "pods", name, owner);
    };
    const cluster = await startTestCluster({ controllers: [createGarbageCollector], seed });
    await cluster.pass(1_000);
    expect(cluster.client.calls.filter(({ verb }) => verb === "get")).toEqual([]);
    expect(cluster.client.objects(resources.pods)).toHaveLength(4);
    await cluster.close();
  });

  it("asks nothing about an object that changes, as long as its owners are there", async () => {
    const cluster = await chain();
    const before = cluster.client.calls.length;
    for (const value of ["1", "2", "3"]) {
      const patch = { type: "merge", body: { metadata: { labels: { value } } } } as const;
      await cluster.client.patch(resources.pods, { namespace: "shop", name: "web-1-a" }, patch);
      await cluster.pass(1_000);
    }
    expect(cluster.client.calls.slice(before).filter(({ verb }) => verb === "get")).toEqual([]);
    await cluster.close();
  });

  it("deletes dependents after their owner in the background", async () => {
    const cluster = await chain();
    await cluster.client.delete(resources.deployments, key, { propagationPolicy: "Background" });
    expect(left(cluster)).toEqual([0, 1, 1]);
    await cluster.pass(10_000);
    expect(left(cluster)).toEqual([0, 0, 0]);
    await cluster.close();
  });

  it("deletes the owner after its dependents in the foreground", async () => {
    const cluster = await chain();
    await cluster.client.delete(resources.deployments, key, { propagationPolicy: "Foreground" });
    expect(left(cluster)).toEqual([1, 1, 1]);
    await cluster.pass(10_000);
    expect(left(cluster)).toEqual([0, 0, 0]);
    const order = cluster.client.calls.filter(({ verb }) => verb === "delete").map(({ resource }) => resource);
    expect(order.indexOf("pods")).toBeGreaterThan(order.indexOf("replicasets"));
    await cluster.close();
  });

  it("leaves orphans without their owner", async () => {
    const cluster = await chain();
    await cluster.client.delete(resources.deployments, key, { propagationPolicy: "Orphan" });
    await cluster.pass(10_000);
    expect(left(cluster)).toEqual([0, 1, 1]);
    expect(cluster.client.objects(resources.replicaSets)[0]?.metadata?.ownerReferences ?? []).toEqual([]);
    await cluster.close();
  });

  it("ends a circle of owners that is deleted in the foreground", async () => {
    const cluster = await startTestCluster({ controllers: [createGarbageCollector] });
    const { client } = cluster;
    const names = ["a", "b", "c"];
    for (const name of names) await client.create(resources.pods, podNamed(name));
    const uidOf = (name: string): string =>
      client.objects(resources.pods).find(({ metadata }) => metadata?.name === name)?.metadata?.uid ?? "";
    for (const [at, name] of names.entries()) {
      const owner = names[(at + 2) % 3] ?? "";
      const ownerReferences = [
        { apiVersion: "v1", kind: "Pod", name: owner, uid: uidOf(owner), controller: true, blockOwnerDeletion: true },
      ];
      await client.patch(resources.pods, { namespace: "shop", name }, { type: "merge", body: { metadata: { ownerReferences } } });
    }
    await cluster.pass(1_000);
    await client.delete(resources.pods, { namespace: "shop", name: "a" }, { propagationPolicy: "Foreground" });
    await cluster.pass(10_000);
    expect(client.objects(resources.pods)).toEqual([]);
    await cluster.close();
  });

  it("asks once for an owner that is gone, however many it had", async () => {
    const cluster = await startTestCluster({ controllers: [createGarbageCollector] });
    const { client } = cluster;
    const ownerReferences = [{ apiVersion: "v1", kind: "ConfigMap", name: "gone", uid: "gone" }];
    for (let n = 0; n < 50; n += 1) await client.create(resources.pods, podNamed(`p${n}`, { ownerReferences }));
    await cluster.pass(10_000);
    expect(client.objects(resources.pods)).toEqual([]);
    const looks = client.calls.filter(({ verb, resource }) => verb === "get" && resource === "configmaps");
    // Those under way at the same time do not wait for each other.
    expect(looks.length).toBeLessThan(25);
    await cluster.close();
  });

  it("learns of new resources, and collects what was undecided till then", async () => {
    const verbs = ["delete", "get", "list", "watch"];
    let served = testResources;
    const cluster = await startTestCluster({ controllers: [createGarbageCollector], discover: () => served });
    const { client } = cluster;
    const ownerReferences = [{ apiVersion: "coordination.k8s.io/v1", kind: "Lease", name: "gone", uid: "gone" }];
    await client.create(resources.pods, podNamed("p", { ownerReferences }));
    await client.create(resources.leases, { metadata: { name: "l", namespace: "shop", ownerReferences } });
    await cluster.pass(29_000);
    expect(client.objects(resources.pods)).toHaveLength(1);
    served = {
      ...testResources,
      resources: [...testResources.resources, { ...resources.leases, kind: "Lease", namespaced: true, verbs, subresources: [] }],
    };
    await cluster.pass(5_000);
    expect([client.objects(resources.pods), client.objects(resources.leases)]).toEqual([[], []]);
    await cluster.close();
  });

  it("takes a new object of the owner's name for another", async () => {
    const cluster = await chain();
    await cluster.client.delete(resources.deployments, key, { propagationPolicy: "Background" });
    await cluster.client.create(resources.deployments, deployment);
    await cluster.pass(10_000);
    expect(left(cluster)).toEqual([1, 0, 0]);
    await cluster.close();
  });
});

it("leaves Events alone, in both of their groups", async () => {
  const events = { ...testResources.resources[0], group: "events.k8s.io", resource: "events", kind: "Event" } as ServedResource;
  const discover = () => ({ ...testResources, resources: [...testResources.resources, events] });
  const { client, pass, close } = await startTestCluster({ controllers: [createGarbageCollector], discover });
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "gone", uid: "gone" }];
  await client.seed(resources.events, { metadata: { ...key, ownerReferences }, involvedObject: {} } as KubeObject);
  await pass(1_000);
  expect(client.objects(resources.events)).toHaveLength(1);
  await close();
});

describe("GC6", () => {
  it("deletes a dependent that does not block its owner in foreground too, if it has dependents", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createGarbageCollector] });
    const middle = await create(client, "replicaSets", "web-1", await client.create(resources.deployments, deployment), false);
    const pod = await create(client, "pods", "web-1-a", middle);
    await client.update(resources.pods, { ...pod, metadata: { ...pod.metadata, finalizers: ["example.com/hold"] } });
    await pass(1_000);
    await client.delete(resources.deployments, key, { propagationPolicy: "Foreground" });
    await pass(1_000);
    expect(client.objects(resources.replicaSets)).toMatchObject([{ metadata: { finalizers: ["foregroundDeletion"] } }]);
    await close();
  });

  it("leaves a new dependent of a waiting owner until another dependent goes", async () => {
    const cluster = await chain();
    const { client, pass } = cluster;
    const setFinalizers = (finalizers: string[]): Promise<unknown> =>
      client.patch(resources.pods, { ...key, name: "web-1-a" }, { type: "merge", body: { metadata: { finalizers } } });
    await setFinalizers(["example.com/hold"]);
    await client.delete(resources.deployments, key, { propagationPolicy: "Foreground" });
    await pass(1_000);
    await create(client, "replicaSets", "late", { ...deployment, ...client.objects(resources.deployments)[0] });
    await pass(10_000);
    expect(left(cluster)).toEqual([1, 2, 1]);
    await setFinalizers([]);
    await pass(1_000);
    expect(left(cluster)).toEqual([0, 0, 0]);
    await cluster.close();
  });

  it("collects the dependent of an owner that no watch has shown", async () => {
    const unwatched = (entry: ServedResource): ServedResource => (entry.kind === "Deployment" ? { ...entry, verbs: ["get"] } : entry);
    const discover = () => ({ ...testResources, resources: testResources.resources.map(unwatched) });
    const cluster = await startTestCluster({ controllers: [createGarbageCollector], discover });
    await create(cluster.client, "pods", "a", await cluster.client.create(resources.deployments, deployment));
    await cluster.pass(1_000);
    await cluster.client.delete(resources.deployments, key);
    await cluster.pass(31_000);
    expect(left(cluster)).toEqual([0, 0, 0]);
    await cluster.close();
  });

  it("orphans the other dependents while one cannot be patched", async () => {
    const { client, pass, close } = await startTestCluster({ controllers: [createGarbageCollector] });
    const owner = await client.create(resources.deployments, deployment);
    for (const name of ["a", "b"]) await create(client, "pods", name, owner);
    client.onCall = ({ verb, name }) => {
      if (verb === "patch" && name === "a") throw new ApiError({ code: 403, reason: "Forbidden", message: "denied" });
    };
    await client.delete(resources.deployments, key, { propagationPolicy: "Orphan" });
    await pass(1_000);
    expect(client.objects(resources.pods).map(({ metadata }) => metadata?.ownerReferences?.length ?? 0)).toEqual([1, 0]);
    await close();
  });
});

it("keeps an object whose reference gets another name with the same UID", async () => {
  const cluster = await chain();
  const [owner] = cluster.client.objects(resources.pods)[0]?.metadata?.ownerReferences ?? [];
  const body = { metadata: { ownerReferences: [{ ...owner, name: "other" }] } };
  await cluster.client.patch(resources.pods, { ...key, name: "web-1-a" }, { type: "merge", body });
  await cluster.pass(60_000);
  expect(left(cluster)).toEqual([1, 1, 1]);
  await cluster.close();
});

it("keeps an object whose reference has a name that cannot be looked up", async () => {
  const cluster = await chain();
  const ownerReferences = [{ apiVersion: "apps/v1", kind: "Deployment", name: "shop/web", uid: "gone" }];
  await cluster.client.create(resources.pods, podNamed("stray", { ownerReferences }));
  await cluster.pass(1_000);
  expect(left(cluster)).toEqual([1, 1, 2]);
  await cluster.close();
});
