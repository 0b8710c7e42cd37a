// `lenj dashboard`: the lab as a page in the browser, for as long as the command runs.
import { SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { DashboardFeed } from "@lenj/dashboard/drivers/feed";
import { serveDashboard } from "@lenj/dashboard/drivers/server";
import { connectLab } from "@lenj/lab/api/drivers/connect";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";

/** Resolves when the user has had enough (Ctrl-C). */
export async function dashboard({ state, port = 0 }: { readonly state: string; readonly port?: number }): Promise<void> {
  const stored = readOwnLab(state);
  const lab = await connectLab(stored);
  await lab.status().catch((error: unknown) => {
    lab.close();
    throw error;
  });
  const client = await createApiClient(await loadKubeconfig(`${stored.paths.state}/kubeconfig`), { clock: new SystemClock() });
  const feed = new DashboardFeed(lab, client);
  const ended = new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
  });
  try {
    feed.start();
    const server = await serveDashboard({ feed, lab, stored, client }, port);
    process.stdout.write(`Open this URL, which contains the access token:\n  ${server.url}\nCtrl-C stops the dashboard, not the lab.\n`);
    await ended;
    await server.close();
  } finally {
    await feed.close();
    await client.close();
    lab.close();
  }
}
