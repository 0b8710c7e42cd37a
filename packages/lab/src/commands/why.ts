// `lenj why pod/web-0`: one chain of causes, down to the process and the line of its log.
import { existsSync, readFileSync } from "node:fs";
import { SystemClock, silentLogger } from "@lenj/base";
import { createApiClient, type KubeObject, loadKubeconfig, qualifiedResource } from "@lenj/client";
import { formatCause } from "../core/why/cause.js";
import { explain } from "../core/why/index.js";
import { findLine } from "../core/why/log-line.js";
import { ClusterView, viewed } from "../core/why/view.js";
import { readOwnLab } from "../drivers/lab-state.js";
import { logFileOf } from "../drivers/supervisor.js";

export async function why(about: string, options: { readonly state: string; readonly namespace: string }): Promise<void> {
  const { paths } = readOwnLab(options.state);
  const client = await createApiClient(await loadKubeconfig(`${paths.state}/kubeconfig`), {
    clock: new SystemClock(),
    logger: silentLogger,
  });
  try {
    const lists = await Promise.all(
      viewed.map(async (resource) => [qualifiedResource(resource), (await client.list<KubeObject>(resource)).items] as const),
    );
    const cause = explain(about, options.namespace, new ClusterView(new Map(lists)));
    process.stdout.write(formatCause(cause, (decider) => findLine(readLog(logFileOf(paths, decider.process)), decider)));
  } finally {
    await client.close();
  }
}

/** Pretend nodes, and those of other machines, have none here. */
function readLog(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
