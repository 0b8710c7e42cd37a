// What a test suite does to a cluster: it fills namespaces, reads them back, and deletes them.
import { get } from "node:https";
import { buffer } from "node:stream/consumers";
import { ignoring } from "@lenj/base";
import { type ApiClient, type ClientConfig, createApiClient, isNotFound, loadKubeconfig, resources } from "@lenj/client";
import type { appsv1 } from "@lenj/proto/k8s";
import { until } from "../until.js";

const [namespacesPerRound, configMaps, pods] = [3, 400, 8];
const definitions = { group: "apiextensions.k8s.io", version: "v1", resource: "customresourcedefinitions" };
const patience = { timeoutMs: 180_000, intervalMs: 200 };

/** Three namespaces at once, each with 400 ConfigMaps of 3 KB, 8 pods, a Service and a CRD. Resolves when they are gone. */
export async function runLoadRound(kubeconfig: string, round: number): Promise<void> {
  const config = await loadKubeconfig(kubeconfig);
  const { grpcServer: _, ...rest } = config;
  const client = await createApiClient(rest);
  try {
    await Promise.all(Array.from({ length: namespacesPerRound }, (_, n) => useNamespace(client, config, `load-${round}-${n}`)));
  } finally {
    await client.close();
  }
}

async function useNamespace(client: ApiClient, config: ClientConfig, namespace: string): Promise<void> {
  const [metadata, labels, group] = [{ name: "web" }, { app: "web" }, `${namespace}.example.com`];
  const template = { metadata: { labels }, spec: { containers: [{ name: "web", image: "lenj.local/pause:1" }] } };
  const versions = [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }];
  const definition = {
    metadata: { name: `pools.${group}` },
    spec: { group, scope: "Namespaced", names: { plural: "pools", kind: "Pool" }, versions },
  };
  await client.create(resources.namespaces, { metadata: { name: namespace } });
  await client.create(
    resources.deployments,
    { metadata, spec: { replicas: pods, selector: { matchLabels: labels }, template } },
    { namespace },
  );
  await client.create(resources.services, { metadata, spec: { selector: labels, ports: [{ port: 80 }] } }, { namespace });
  for (let n = 0; n < configMaps; n += 1)
    await client.create(resources.configMaps, { metadata: { name: `map-${n}` }, data: { text: "x".repeat(3_000) } }, { namespace });
  await client.create(definitions, { apiVersion: `${definitions.group}/v1`, kind: "CustomResourceDefinition", ...definition });
  await until(`the pods of ${namespace} are available`, patience, async () => {
    const { status } = await client.get<appsv1.Deployment>(resources.deployments, { ...metadata, namespace });
    return status?.availableReplicas === pods;
  });
  for (const path of ["/openapi/v2", "/api/v1/configmaps", "/api/v1/pods"]) await download(config, path);
  await client.delete(resources.namespaces, { name: namespace });
  await client.delete(definitions, definition.metadata);
  await until(
    `${namespace} is deleted`,
    patience,
    async () => (await client.get(resources.namespaces, { name: namespace }).catch(ignoring(isNotFound))) === undefined,
  );
}

function download({ server, caData: ca, clientCertificateData: cert, clientKeyData: key }: ClientConfig, path: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    get(server + path, { ca, cert, key, agent: false }, (response) =>
      response.statusCode === 200 ? resolve(buffer(response)) : reject(new Error(`GET ${path}: status ${response.statusCode}`)),
    ).on("error", reject);
  });
}
