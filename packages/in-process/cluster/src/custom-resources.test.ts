import { readFileSync } from "node:fs";
import { lenjPath } from "@lenj/base/installation";
import { type Cluster, resources, startCluster } from "./index.js";

const manifests = readFileSync(lenjPath("examples/custom-resource.yaml"), "utf8");
const cronTabs = { group: "stable.example.com", version: "v1", resource: "crontabs" } as const;
const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;

describe("custom resources in a cluster", () => {
  let cluster: Cluster;
  beforeEach(async () => {
    cluster = await startCluster({ nodes: 1 });
    await cluster.apply(manifests);
  });
  afterEach(() => cluster.close());

  const configMap = async (name: string, owner: { uid?: string | undefined }): Promise<unknown> =>
    cluster.client.create(resources.configMaps, {
      metadata: {
        name,
        namespace: "default",
        ownerReferences: [{ apiVersion: "stable.example.com/v1", kind: "CronTab", name: "nightly", uid: owner.uid ?? "" }],
      },
    });

  it("own things that the garbage collector takes away with them", async () => {
    const owner = await cluster.client.get(cronTabs, { namespace: "default", name: "nightly" });
    expect(owner).toMatchObject({ kind: "CronTab", spec: { schedule: "0 3 * * *", replicas: 1 } });
    await configMap("owned", owner.metadata ?? {});
    await cluster.advance("1m");
    await cluster.client.get(resources.configMaps, { namespace: "default", name: "owned" });
    await cluster.client.delete(cronTabs, { namespace: "default", name: "nightly" });
    await cluster.until("the owned object gone", async () => {
      const { items } = await cluster.client.list(resources.configMaps, { namespace: "default" });
      return !items.some(({ metadata }) => metadata?.name === "owned");
    });
  }, 60_000);

  it("go with their namespace, and with their definition", async () => {
    await cluster.apply([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: "team" } },
      {
        apiVersion: "stable.example.com/v1",
        kind: "CronTab",
        metadata: { name: "a", namespace: "team" },
        spec: { schedule: "* * * * *" },
      } as object,
    ]);
    await cluster.client.delete(resources.namespaces, { name: "team" });
    await cluster.until("the namespace gone", async () => {
      const { items } = await cluster.client.list(resources.namespaces);
      return !items.some(({ metadata }) => metadata?.name === "team");
    });
    expect((await cluster.client.list(cronTabs)).items.map(({ metadata }) => metadata?.name)).toEqual(["nightly"]);
    await cluster.client.delete(definitions, { name: "crontabs.stable.example.com" });
    await cluster.until("the definition gone", async () => (await cluster.client.list(definitions)).items.length === 0);
    await expect(cluster.client.list(cronTabs)).rejects.toThrow("could not find the requested resource");
  }, 60_000);
});
