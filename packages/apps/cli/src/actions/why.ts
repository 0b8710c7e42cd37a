// `lenj why pod/web-0`: one chain of causes, down to the process and the line of its log.
import { existsSync, readFileSync } from "node:fs";
import { SystemClock, silentLogger } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { parseAbout } from "@lenj/explain";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import { hasLostQuorum, problemsOf, readStatusWithReconciles } from "@lenj/lab";
import { logFileOf } from "@lenj/lab/backends";
import { readOwnLab, withLab } from "@lenj/lab/drivers";
import { formatWhy } from "@lenj/lab-commands/why";

const timeoutMs = 60_000;

export async function why(about: string, options: { readonly state: string; readonly namespace: string }): Promise<void> {
  parseAbout(about); // A wrong argument is reported even if the lab is down.
  const lab = readOwnLab(options.state);
  // The status of a Compose lab needs access to Docker; the API alone does not.
  const reading = withLab(lab, readStatusWithReconciles);
  const status = await (lab.config.containers === undefined ? reading : reading.catch(() => undefined));
  // Each read would wait for the store in vain.
  if (status !== undefined && hasLostQuorum(status)) throw new Error(`Cannot read the cluster:\n  ${problemsOf(status).join("\n  ")}`);
  const config = await loadKubeconfig(`${lab.paths.state}/kubeconfig`);
  const clock = new SystemClock();
  const client = await createApiClient(config, { clock, logger: silentLogger });
  const transport = new NodeTransport(config, clock);
  try {
    const sources = { client, transport, status, clock, readLog: (name: string) => readLog(logFileOf(lab.paths, name)) };
    process.stdout.write(await formatWhy(sources, about, options.namespace, AbortSignal.timeout(timeoutMs)));
  } finally {
    await transport.close();
    await client.close();
  }
}

/** Fake nodes and nodes on remote hosts have no log file here. */
function readLog(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
