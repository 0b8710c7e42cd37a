// `lenj dashboard`: the lab as a page in the browser, for as long as the command runs.
import { SystemClock } from "@lenj/base";
import { type ApiClient, createApiClient, loadKubeconfig } from "@lenj/client";
import { DashboardFeed } from "@lenj/dashboard/drivers/feed";
import { serveDashboard } from "@lenj/dashboard/drivers/server";
import type { ControlClient } from "@lenj/lab/api/drivers/control-client";
import { controlOf } from "@lenj/lab/api/drivers/control-of";
import { EventLog } from "@lenj/lab/events/drivers/event-log";
import { recordAnswers } from "@lenj/lab/events/drivers/record-reactions";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";

/** Resolves when the user has had enough (Ctrl-C). */
export async function dashboard({ state, port = 0 }: { readonly state: string; readonly port?: number }): Promise<void> {
  const control = await controlOf(readOwnLab(state));
  await control.look();
  const client = await createApiClient(await loadKubeconfig(`${control.lab.paths.state}/kubeconfig`), { clock: new SystemClock() });
  const feed = new DashboardFeed(control, client);
  // Nobody but the dashboard watches a lab of containers for what it answers to faults.
  const stopRecording = control.lab.config.containers === true ? recordAnswersOf(control, client) : undefined;
  const ended = new Promise<void>((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => resolve());
  });
  try {
    feed.start();
    const server = await serveDashboard({ feed, control, client }, port);
    process.stdout.write(`Open this address; it lets you in:\n  ${server.url}\nCtrl-C ends the dashboard, not the lab.\n`);
    await ended;
    await server.close();
  } finally {
    await stopRecording?.();
    await feed.close();
    await client.close();
  }
}

function recordAnswersOf(control: ControlClient, client: ApiClient): () => Promise<void> {
  const clock = new SystemClock();
  return recordAnswers({ status: () => control.look(), client, clock, events: new EventLog(control.lab.paths, clock) });
}
