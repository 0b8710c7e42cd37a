import { createApiClient, type KubeObject, parseKubeconfig } from "@lenj/client";
import { startCluster } from "./index.js";

const widgets = { group: "example.com", version: "v1", resource: "widgets" };
const manifests = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: widgets.example.com }
spec:
  group: example.com
  scope: Cluster
  names: { plural: widgets, kind: Widget }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }]
---
{ apiVersion: example.com/v1, kind: Widget, metadata: { name: a }, spec: { ids: [1234567890123456789, 1234567890123456790], size: 9007199254740993 } }
`;

it.each(["in the process", "over REST"])("keeps integers beyond 2^53 through an apply and an update %s", async (way) => {
  await using cluster = await startCluster({ nodes: 0, clock: "real" });
  await cluster.apply(manifests);
  const config = await parseKubeconfig(await cluster.kubeconfig(), { folder: ".", origin: "the cluster" });
  const client = way === "over REST" ? await createApiClient(config) : cluster.client;
  const key = { name: "a" };
  const has = (path: string, value: unknown) => client.patch(widgets, key, { type: "json", body: [{ op: "test", path, value }] });

  const read = await client.get<KubeObject & { spec: object }>(widgets, key);
  await client.update(widgets, { ...read, spec: { ...read.spec, size: 7, added: 9007199254740995n } });
  await has("/spec", { ids: [1234567890123456789n, 1234567890123456790n], size: 7, added: 9007199254740995n });
  await expect(has("/spec/ids/0", 1234567890123456790n)).rejects.toThrow();
  if (way === "over REST") await client.close();
});
