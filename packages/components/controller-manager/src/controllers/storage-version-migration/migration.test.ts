// Objects of a custom resource move to its new version, so that the old one can be taken away.
import { type KubeObject, resources, type ServedResource } from "@lenj/client";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { startTestCluster, type TestCluster } from "../../testing/test-cluster.js";
import { createStorageVersionMigrator } from "./controller.js";
import type { Migration } from "./steps.js";

const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" } as const;
const shirts = { group: "example.com", version: "v1", resource: "shirts" } as const;
const verbs = ["create", "delete", "get", "list", "patch", "update", "watch"];
const served = (resource: string, some: Partial<ServedResource> = {}): ServedResource => ({
  group: "example.com",
  version: "v1",
  resource,
  kind: "Shirt",
  namespaced: true,
  verbs,
  subresources: [],
  ...some,
});
const schema = { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } };

let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startTestCluster({
    controllers: [createStorageVersionMigrator],
    discover: () => ({ resources: [served("shirts"), served("looks", { verbs: ["get", "list"] })], stale: [] }),
  });
});
afterEach(() => cluster.close());

/** Stores shirts in this version; both are served. */
async function define(stored: "v1" | "v2"): Promise<void> {
  const versions = (["v1", "v2"] as const).map((name) => ({ name, served: true, storage: name === stored, schema }));
  const spec = { group: "example.com", scope: "Namespaced", names: { kind: "Shirt", plural: "shirts", singular: "shirt" }, versions };
  const body = { apiVersion: "apiextensions.k8s.io/v1", kind: "CustomResourceDefinition", metadata: { name: "shirts.example.com" }, spec };
  await cluster.client.patch(definitions, { name: "shirts.example.com" }, { type: "apply", force: true, body }, { fieldManager: "test" });
  await cluster.pass(1_000);
}

const shirt = (name: string): KubeObject => ({ apiVersion: "example.com/v1", kind: "Shirt", metadata: { namespace: "default", name } });

const migrate = (name: string, resource: string): Promise<Migration> =>
  cluster.client.create<Migration>(resources.storageVersionMigrations, {
    metadata: { name },
    spec: { resource: { group: "example.com", resource } },
  });

async function conditionsOf(name: string): Promise<string[]> {
  const { status } = await cluster.client.get<Migration>(resources.storageVersionMigrations, { name });
  return (status?.conditions ?? []).map(({ type, status, message }) => `${type}=${status} ${message}`.trim());
}

const versionsOf = async (): Promise<(string | undefined)[]> =>
  (await cluster.client.list<KubeObject>(shirts, { namespace: "default" })).items.map(({ metadata }) => metadata?.resourceVersion);

it("writes what is stored in another version, and then says that none is left", async () => {
  await define("v1");
  for (const name of ["a", "b"]) await cluster.client.create(shirts, shirt(name));
  await define("v2");
  await cluster.client.create(shirts, shirt("c"));
  const before = await versionsOf();
  await migrate("first", "shirts");
  await migrate("second", "shirts");
  await cluster.pass(10_000);

  const after = await versionsOf();
  expect(after.map((version, position) => version === before[position])).toEqual([false, false, true]);
  for (const name of ["first", "second"]) expect(await conditionsOf(name)).toEqual(["Running=False Migration completed", "Succeeded=True"]);
  const definition = await cluster.client.get<apiextensionsv1.CustomResourceDefinition>(definitions, { name: "shirts.example.com" });
  expect(definition.status?.storedVersions).toEqual(["v2"]);
  expect(definition.status?.conditions).toContainEqual(
    expect.objectContaining({
      type: "StorageMigrating",
      status: "False",
      reason: "MigrationSucceeded",
      message: "The migration has succeeded and the stored versions have been updated",
    }),
  );
});

it("fails for what cannot be written, and for what nobody serves a minute later", async () => {
  await migrate("read-only", "looks");
  await migrate("unknown", "trousers");
  await cluster.pass(10_000);
  expect(await conditionsOf("read-only")).toEqual([
    "Running=False Migration completed",
    'Failed=True resource "example.com/v1, Resource=looks" does not support discovery operations: [update patch list]',
  ]);
  expect(await conditionsOf("unknown")).toEqual(["Running=True The migration is running"]);
  await cluster.pass(60_000);
  expect(await conditionsOf("unknown")).toEqual(["Running=False Migration completed", "Failed=True resource does not exist in discovery"]);
});
