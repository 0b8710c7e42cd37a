import { resources, startCluster } from "./index.js";

const labels = { app: "db" };
const template = { metadata: { labels }, spec: { containers: [{ name: "db", image: "db:1" }] } };
const spec = { replicas: 0, selector: { matchLabels: labels }, template, updateStrategy: { rollingUpdate: { maxUnavailable: 2 } } };

it.each([
  [{}, undefined],
  [{ MaxUnavailableStatefulSet: true }, 2],
])("keeps a field only while its gate is on: %j", async (featureGates, expected) => {
  await using cluster = await startCluster({ nodes: 0, featureGates });
  const set = await cluster.client.create(resources.statefulSets, { metadata: { namespace: "default", name: "db" }, spec });
  expect(set.spec?.updateStrategy?.rollingUpdate?.maxUnavailable).toBe(expected);
});

it("passes the gates to the controllers", async () => {
  await using cluster = await startCluster({ nodes: 0, featureGates: { MaxUnavailableStatefulSet: true } });
  const key = { namespace: "default", name: "db" };
  await cluster.client.create(resources.statefulSets, { metadata: key, spec: { ...spec, replicas: 2, podManagementPolicy: "Parallel" } });
  await cluster.advance("1s");
  const uids = async (): Promise<unknown[]> => (await cluster.client.list(resources.pods)).items.map(({ metadata }) => metadata?.uid);
  const before = await uids();
  const body = { spec: { template: { metadata: { annotations: { changed: "yes" } } } } };
  await cluster.client.patch(resources.statefulSets, key, { type: "merge", body });
  await cluster.advance("1s");
  // Both pods are unavailable, so none may be replaced.
  expect([before.length, await uids()]).toEqual([2, before]);
});

it("refuses a gate that it cannot honour", async () => {
  await expect(startCluster({ featureGates: { GenericWorkload: true } })).rejects.toThrow("GenericWorkload=true is not supported");
});
