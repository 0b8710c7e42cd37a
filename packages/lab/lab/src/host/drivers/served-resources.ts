import { type ClientConfig, createDiscoveryClient, type ServedResource } from "@lenj/client";

/** Every resource that the api-server serves, in its preferred version. */
export async function discoverResources(config: ClientConfig): Promise<readonly ServedResource[]> {
  const discovery = await createDiscoveryClient(config);
  try {
    return (await discovery.discover()).resources;
  } finally {
    await discovery.close();
  }
}
