import { type ApiClient, apiErrorFromBody, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createNamespaceController } from "./controller.js";

const ending: corev1.Namespace = {
  apiVersion: "v1",
  kind: "Namespace",
  // A finalizer of its own keeps it in sight after the controller let it go.
  metadata: { name: "shop", deletionTimestamp: "2026-01-01T00:00:00Z", finalizers: ["example.com/keep"] },
  spec: { finalizers: ["kubernetes"] },
  status: { phase: "Active" },
};
const inShop = (kind: string, name: string, about: object = {}): object => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "shop", ...about },
  ...(kind === "Pod" && { spec: { containers: [{ name: "main", image: "shop:1" }] } }),
});

const start = (
  seed: Record<"pods" | "configMaps" | "secrets", object[]>,
  namespace = ending,
  between = (client: ApiClient) => client,
): Promise<TestCluster> =>
  startTestCluster({
    controllers: [createNamespaceController],
    between,
    seed: async (client) => {
      await client.seed(resources.namespaces, namespace);
      for (const name of ["pods", "configMaps", "secrets"] as const) await client.seed(resources[name], ...seed[name]);
    },
  });
const namespaceOf = ({ client }: TestCluster): corev1.Namespace =>
  client.objects<corev1.Namespace>(resources.namespaces)[0] as corev1.Namespace;
const condition = (cluster: TestCluster, type: string): object | undefined =>
  namespaceOf(cluster).status?.conditions?.find((known) => known.type === type);

describe("namespace controller", () => {
  it("empties a namespace and lets it go", async () => {
    const cluster = await start({ pods: [inShop("Pod", "p")], configMaps: [inShop("ConfigMap", "c")], secrets: [inShop("Secret", "s")] });
    await cluster.pass(10_000);
    const { client } = cluster;
    expect([client.objects(resources.pods), client.objects(resources.configMaps), client.objects(resources.secrets)]).toEqual([[], [], []]);
    expect(namespaceOf(cluster).spec?.finalizers ?? []).toEqual([]);
    await cluster.close();
  });

  it("keeps the rest until no pod is left", async () => {
    const stuck = inShop("Pod", "p", { finalizers: ["example.com/hold"] });
    const cluster = await start({ pods: [stuck], configMaps: [inShop("ConfigMap", "c")], secrets: [] });
    await cluster.pass(10_000);
    expect(cluster.client.objects(resources.configMaps)).toHaveLength(1);
    expect(namespaceOf(cluster)).toMatchObject({ status: { phase: "Terminating" }, spec: { finalizers: ["kubernetes"] } });
    expect(condition(cluster, "NamespaceContentRemaining")).toMatchObject({ status: "False" });
    await cluster.client.patch(
      resources.pods,
      { namespace: "shop", name: "p" },
      { type: "merge", body: { metadata: { finalizers: null } } },
    );
    await cluster.pass(10_000);
    expect([namespaceOf(cluster).spec?.finalizers ?? [], cluster.client.objects(resources.configMaps)]).toEqual([[], []]);
    await cluster.close();
  });

  it("leaves the content for five seconds, and then says what it waits for", async () => {
    const stuck = inShop("ConfigMap", "c", { finalizers: ["example.com/hold"] });
    const foreign = { type: "Audited", status: "True" } as unknown as corev1.NamespaceCondition;
    const cluster = await start(
      { pods: [], configMaps: [stuck], secrets: [inShop("Secret", "s")] },
      { ...ending, status: { conditions: [foreign] } },
    );
    await cluster.pass(4_900);
    expect(cluster.client.objects(resources.secrets)).toHaveLength(1);
    await cluster.pass(200);
    expect(condition(cluster, "NamespaceContentRemaining")).toMatchObject({
      status: "True",
      reason: "SomeResourcesRemain",
      message: "Some resources are remaining: configmaps. has 1 resource instances",
    });
    expect(condition(cluster, "NamespaceFinalizersRemaining")).toMatchObject({
      status: "True",
      reason: "SomeFinalizersRemain",
      message: "Some content in the namespace has finalizers remaining: example.com/hold in 1 resource instances",
    });
    expect(condition(cluster, "Audited")).toBeDefined();
    await cluster.close();
  });

  it("reports a resource that it may not delete, and deletes the others", async () => {
    const between = (client: ApiClient): ApiClient =>
      new Proxy(client, {
        get: (target, verb: "deleteCollection" | "get") =>
          verb === "deleteCollection"
            ? (...args: Parameters<ApiClient["deleteCollection"]>) =>
                args[0].resource === "pods" ? Promise.reject(new Error("denied")) : target.deleteCollection(...args)
            : target[verb].bind(target),
      });
    const cluster = await start({ pods: [inShop("Pod", "p")], configMaps: [], secrets: [inShop("Secret", "s")] }, ending, between);
    await cluster.pass(6_000);
    expect([cluster.client.objects(resources.secrets), namespaceOf(cluster).spec?.finalizers]).toEqual([[], ["kubernetes"]]);
    expect(condition(cluster, "NamespaceDeletionContentFailure")).toMatchObject({
      status: "True",
      message: "Failed to delete all resource types, 1 remaining: denied",
    });
    await cluster.close();
  });

  it("checks a namespace that waits for a finalizer ever more rarely, down to every eight seconds", async () => {
    const cluster = await start({ pods: [], configMaps: [inShop("ConfigMap", "c", { finalizers: ["example.com/hold"] })], secrets: [] });
    const attempts = (): number =>
      cluster.client.calls.filter(({ verb, resource }) => verb === "deletecollection" && resource === "configmaps").length;
    await cluster.pass(8_500);
    expect(attempts()).toBe(3);
    await cluster.pass(30_000);
    const before = attempts();
    await cluster.pass(80_000);
    expect(attempts() - before).toBe(10);
    await cluster.close();
  });

  it("lets an active namespace be", async () => {
    const active: corev1.Namespace = { ...ending, metadata: { name: "shop" } };
    const cluster = await start({ pods: [inShop("Pod", "p")], configMaps: [], secrets: [] }, active);
    await cluster.pass(10_000);
    expect(cluster.client.objects(resources.pods)).toHaveLength(1);
    await cluster.close();
  });

  it("deletes one by one where a collection is not found, and sorts the finalizers that remain", async () => {
    const spec = { finalizers: ["example.com/b", "kubernetes", "example.com/a"] };
    const cluster = await start({ pods: [], configMaps: [inShop("ConfigMap", "c")], secrets: [] }, { ...ending, spec } as corev1.Namespace);
    cluster.client.onCall = ({ verb }) => {
      if (verb.toLowerCase() === "deletecollection") throw apiErrorFromBody(404, "");
    };
    await cluster.pass(6_000);
    expect(cluster.client.objects(resources.configMaps)).toEqual([]);
    expect(namespaceOf(cluster).spec?.finalizers).toEqual(["example.com/a", "example.com/b"]);
    await cluster.close();
  });
});

it("finalizes a namespace whose conditions are denied", async () => {
  const cluster = await start({ pods: [], configMaps: [], secrets: [] }, { ...ending, status: { phase: "Terminating" } });
  cluster.client.onCall = ({ subresource }) => {
    if (subresource === "status") throw apiErrorFromBody(403, "");
  };
  await cluster.pass(6_000);
  expect(namespaceOf(cluster).spec?.finalizers ?? []).toEqual([]);
  await cluster.close();
});
