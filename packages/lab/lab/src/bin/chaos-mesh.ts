// The process of `lenj up --chaos-mesh`. Its faults belong to one session of the lab API, so they end with it.
import { readFileSync } from "node:fs";
import { startManager } from "@lenj/chaos-mesh/manager";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { runComponent, serveHealth, stringFlag } from "@lenj/component-base";
import { createLabClient } from "../api/drivers/grpc-lab-client.js";
import { LabChannel } from "../api/drivers/lab-channel.js";
import { readLab } from "../state/drivers/lab-state.js";
import { chaosMeshAddress as address, chaosMeshPorts } from "../topology/addresses.js";

void runComponent({
  name: "lenj-chaos-mesh",
  description: "Injects the faults that chaos-mesh.org resources describe into a lab.",
  flags: { state: stringFlag("State directory of the lab") },
  start: async ({ state }, { clock, random, logger, health, metrics }) => {
    const { paths } = readLab(state);
    const client = await createApiClient(await loadKubeconfig(`${paths.kubeconfigs}/chaos-mesh`), { clock, logger });
    const lab = createLabClient(new LabChannel(paths));
    const session = await lab.openSession();
    const clear = async (ids: readonly string[]): Promise<void> => {
      const active = async (): Promise<string[]> => (await lab.faults({ ids })).map(({ id }) => id);
      const attempt = async (): Promise<unknown> => lab.clear({ ids: await active() });
      // The lab may end a fault between the two calls.
      if (ids.length > 0) await attempt().catch(attempt);
    };
    const pem = (name: string): string => readFileSync(`${paths.pki}/${name}`, "utf8");
    const webhook = { address, port: chaosMeshPorts.webhook, cert: pem("chaos-mesh.crt"), key: pem("chaos-mesh.key"), ca: pem("ca.crt") };
    const manager = await startManager({
      client,
      clock,
      random,
      logger,
      webhook,
      injector: { ...session, clear, observe: (ids) => lab.faults({ ids, includeEnded: true }) },
    });
    health.register("crds", () => {
      if (!manager.isReady()) throw new Error("The CRDs are not served yet");
    }, ["readyz"]);
    const healthServer = await serveHealth({ address, port: chaosMeshPorts.health, health, metrics });
    return {
      failed: manager.failed,
      close: async () => {
        for (const part of [manager, healthServer, session, lab, client]) await part.close();
      },
    };
  },
});
