import { ignoring } from "@lenj/base";
import { type ApiClient, isNotFound } from "@lenj/client";
import type { LabConfig } from "../../../../topology/config.js";
import { systemPodObjects } from "../../../../topology/system-pods.js";

/** For a lab without system pods, which may have had them. The ConfigMap stays, because it may have been edited. */
export async function removeSystemPodObjects(client: ApiClient, config: LabConfig, signal: AbortSignal): Promise<void> {
  const objects = systemPodObjects(config)
    .filter(({ object }) => object.kind !== "ConfigMap")
    .map(({ resource, object: { metadata } }) => ({ resource, key: { namespace: metadata?.namespace ?? "", name: metadata?.name ?? "" } }));
  const [marker] = objects;
  if (!(marker && (await client.get(marker.resource, marker.key, { signal }).catch(ignoring(isNotFound))))) return;
  for (const { resource, key } of objects.reverse()) await client.delete(resource, key, { signal }).catch(ignoring(isNotFound));
}
