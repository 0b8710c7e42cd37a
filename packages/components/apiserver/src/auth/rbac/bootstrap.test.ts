import { MemoryReader } from "../../testing/memory-reader.js";
import type { KubeObject, ObjectWriter } from "../ports.js";
import { createRolesHook } from "./bootstrap.js";

const group = "rbac.authorization.k8s.io";

/** The writes of a start, for the objects of one name. */
async function startWith(name: string, stored: Readonly<Record<string, object>>): Promise<unknown[]> {
  const reader = new MemoryReader();
  for (const [resource, object] of Object.entries(stored)) reader.put({ group, resource }, { metadata: { name }, ...object } as KubeObject);
  const writes: unknown[] = [];
  const note = (verb: string) => async (_resource: unknown, _namespace: unknown, subject: unknown) => writes.push([verb, subject]);
  const writer = { create: note("create"), update: note("update"), delete: note("delete") } as unknown as ObjectWriter;
  await createRolesHook((object) => object.name === name).run({ reader, writer, signal: new AbortController().signal });
  return writes;
}

it("restores the labels and the aggregation of a default role", async () => {
  const metadata = { labels: { "rbac.authorization.k8s.io/aggregate-to-edit": "true" } };
  const clusterRoleSelectors = [{ matchLabels: { "rbac.authorization.k8s.io/aggregate-to-view": "true" } }];
  expect(await startWith("view", { clusterroles: {} })).toMatchObject([
    ["update", { metadata, aggregationRule: { clusterRoleSelectors } }],
  ]);
});

it("replaces a default binding that names another role", async () => {
  const writes = await startWith("cluster-admin", { clusterrolebindings: { roleRef: { kind: "ClusterRole", name: "view" } } });
  expect(writes.slice(1)).toMatchObject([
    ["delete", "cluster-admin"],
    ["create", { roleRef: { name: "cluster-admin" } }],
  ]);
});
