// Connects the dashboard's service and server to a real lab.
import { readFileSync } from "node:fs";
import { FastClock, SystemClock } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { createEtcdClient } from "@lenj/etcd-client";
import { createLabRuns } from "@lenj/experiments/drivers/submitted-runs";
import { NodeTransport } from "@lenj/kubectl/drivers/node-transport";
import type { LabClient } from "@lenj/lab";
import type { Lab } from "@lenj/lab/drivers";
import type { StoreMember } from "../service/access.js";
import { createCommandHandlers } from "../service/commands.js";
import { startReadService } from "../service/reads.js";
import { serveDashboard } from "./server.js";

/** Serves the dashboard until `use` resolves. Its argument is the URL with the token. */
export async function withDashboard(stored: Lab, lab: LabClient, port: number, use: (url: string) => Promise<void>): Promise<void> {
  const realClock = new SystemClock();
  const clock = stored.config.clock === undefined ? realClock : new FastClock(realClock, stored.config.clock);
  const config = await loadKubeconfig(`${stored.paths.state}/kubeconfig`);
  const client = await createApiClient(config, { clock: realClock });
  const transport = new NodeTransport(config);
  const experiments = createLabRuns({ client, transport, lab, clock: realClock });
  const access = { experiments, client, transport, lab, clock, realClock, openStores: () => openStores(stored) };
  const reads = startReadService(access);
  try {
    const server = await serveDashboard({ access, handlers: [...reads.handlers, ...createCommandHandlers(access)] }, port);
    try {
      await use(server.url);
    } finally {
      await server.close();
    }
  } finally {
    await experiments.stop();
    await reads.close();
    await client.close();
    await transport.close();
  }
}

function openStores({ config, paths }: Lab): StoreMember[] {
  const pem = (file: string): Buffer => readFileSync(`${paths.pki}/etcd/${file}`);
  return config.ports.stores.map((port, index) => ({
    name: `store-${index + 1}`,
    client: createEtcdClient({
      endpoints: [`https://127.0.0.1:${port}`],
      tls: { ca: pem("ca.crt"), cert: pem("client.crt"), key: pem("client.key") },
    }),
  }));
}
