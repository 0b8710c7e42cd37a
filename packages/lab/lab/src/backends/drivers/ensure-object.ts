// Objects that an installer adds to a cluster, there after any number of runs.
import { ignoring } from "@lenj/base";
import { type ApiClient, isAlreadyExists, isNotFound, type KubeObject } from "@lenj/client";
import type { clusterObjects } from "../../topology/cluster-objects.js";

/** Creates the object unless there is one of its name. Throws what the api-server refuses it for. */
export async function ensureObject(
  client: ApiClient,
  { resource, object }: ReturnType<typeof clusterObjects>[number],
  options: { readonly signal?: AbortSignal } = {},
): Promise<void> {
  const { namespace, name = "" } = object.metadata ?? {};
  try {
    // Looked up first: creating a Service that exists fails on its address, not on its name.
    await client.get(resource, { name, ...(namespace === undefined ? {} : { namespace }) }, options);
    return;
  } catch (error) {
    if (!isNotFound(error)) throw error;
  }
  await client.create<KubeObject>(resource, object, options).catch(ignoring(isAlreadyExists));
}
