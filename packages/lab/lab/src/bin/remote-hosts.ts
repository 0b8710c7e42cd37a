// The lab's helper on the machine's side for nodes of other machines: their way to the api-server, and the links to them. `lenj token create`
// starts it, and after that `lenj up`; it ends with the supervisor.
import { once } from "node:events";
import { createServer } from "node:net";
import { SystemClock, SystemRandom } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import { LabChannel, supervisorMethods } from "../api/drivers/lab-channel.js";
import { relayConnections } from "../backends/namespaces/network/drivers/relay.js";
import { RemoteHostController } from "../remote-hosts/drivers/controller.js";
import { readLab } from "../state/drivers/lab-state.js";

const logger = createLogger({ component: "lenj-machines", format: "json", level: "info" });

async function main(): Promise<void> {
  const lab = readLab(process.argv[2] ?? "");
  const { joinAddress, ports } = lab.config;
  if (joinAddress === undefined) throw new Error("No join address is configured");

  const server = createServer();
  server.listen(joinAddress.port, joinAddress.address);
  try {
    await once(server, "listening");
  } catch (error) {
    process.send?.({ error: (error as Error).message }, () => process.exit(1));
    throw error;
  }
  relayConnections(server, () => ({ address: "127.0.0.1", port: ports.apiserver }));

  const control = new LabChannel(lab.paths);
  control
    .stream(supervisorMethods.watchLifetime, {})
    .next()
    .then(
      () => process.exit(0),
      () => process.exit(0),
    );
  process.send?.({}, () => process.disconnect());

  const [clock, random] = [new SystemClock(), new SystemRandom()];
  const client = await createApiClient(await loadKubeconfig(`${lab.paths.state}/kubeconfig`), { clock });
  await new RemoteHostController({ lab, address: joinAddress.address, control, client, clock, random, logger }).run(
    new AbortController().signal,
  );
}

void main();
