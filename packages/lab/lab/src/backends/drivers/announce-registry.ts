// Tells tools such as Tilt where to push images for this cluster (KEP-1755).
import { type ApiClient, resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { addressPlan } from "../../topology/addresses.js";
import { ensureObject } from "./ensure-object.js";

const key = { namespace: "kube-public", name: "local-registry-hosting" };
/** What Lenj wrote last. The data differs from it if the user has announced another registry. */
const writtenAnnotation = "lenj.dev/announced";
const dataKey = "localRegistryHosting.v1";

/** Creates the ConfigMap, or updates Lenj's own if the port has changed. */
export async function announceLocalRegistry(client: ApiClient, port: number): Promise<void> {
  const text = `host: "localhost:${port}"\nhostFromClusterNetwork: "${addressPlan.address}:${addressPlan.registryPushPort}"\n`;
  const [annotations, data] = [{ [writtenAnnotation]: text }, { [dataKey]: text }];
  const object = { apiVersion: "v1", kind: "ConfigMap", metadata: { ...key, annotations }, data };
  await ensureObject(client, { resource: resources.configMaps, object });
  const current = await client.get<corev1.ConfigMap>(resources.configMaps, key);
  const written = current.metadata?.annotations?.[writtenAnnotation];
  if (written === undefined || written === text || written !== current.data?.[dataKey]) return;
  const metadata = { ...current.metadata, annotations: { ...current.metadata?.annotations, ...annotations } };
  await client.update(resources.configMaps, { ...current, metadata, data: { ...current.data, ...data } });
}
