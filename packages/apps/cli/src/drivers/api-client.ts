import { SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import type { Lab } from "@lenj/lab/drivers";

/** The client is the administrator's, and is closed after `use`. */
export async function withApiClient<T>({ paths }: Lab, use: (client: ApiClient) => Promise<T>): Promise<T> {
  const client = await createApiClient(await loadKubeconfig(`${paths.state}/kubeconfig`), { clock: new SystemClock() });
  try {
    return await use(client);
  } finally {
    await client.close();
  }
}
