// Serves the lab's images: the nodes' mirror, and the registry that users push to, on the lab's network and on the host's loopback.

import { once } from "node:events";
import { createServer, type Server } from "node:net";
import { hostAddressAt } from "@lenj/base";
import { type PullRequestQueue, serveLocalRegistry, serveRegistry } from "@lenj/images";
import { run } from "../../../host/drivers/run.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { addressPlan } from "../../../topology/addresses.js";
import { nodesOf } from "../../../topology/nodes.js";
import { checkClient } from "./local-clients.js";

/** For a lab that does not pull through. */
const advice =
  "the lab's nodes reach no other registry; bring the image in with `lenj image pull NAME` or `lenj image load ARCHIVE` (from `docker save`), or restart with `lenj up --pull-through`";

/** Stands for the registry's container in Docker's network of kind. deploy/kind-action gives it a DNS name. */
const kindRegistry = { address: hostAddressAt(0, 5), port: 5000 } as const;

/** The lab's network must exist. `onHost` is the listener on the host's loopback. Returns the function that stops all servers. */
export async function serveRegistries(lab: Lab, pulls: PullRequestQueue, onHost: Server | undefined): Promise<() => Promise<void>> {
  const { config, paths } = lab;
  const [folder, hostPort] = [`${paths.state}/registry`, config.ports.registry];
  const closers: (() => unknown)[] = [];
  const serveInside = async (address: string, port: number): Promise<void> => {
    const listener = createServer();
    closers.push(serveLocalRegistry(listener, folder, { hostPort }));
    await once(listener.listen(port, address), "listening");
  };
  if (onHost !== undefined) closers.push(serveLocalRegistry(onHost, folder, { checkClient: (socket) => checkClient(paths, socket) }));
  const { address, registryPort: port, registryPushPort } = addressPlan;
  const { registryLogins } = config;
  const findNode = (client: string): string | undefined => nodesOf(config).find((node) => node.address === client)?.name;
  closers.push(await serveRegistry({ address, port, folder, findNode, advice, registryLogins, fetch: (request) => pulls.want(request) }));
  await serveInside(address, registryPushPort);
  if (config.kind !== undefined && hostPort !== undefined) {
    await run("ip", ["-batch", "-"], { input: `link set lo up\nroute replace local ${kindRegistry.address} dev lo\n` });
    for (const one of new Set([kindRegistry.port, hostPort])) await serveInside(kindRegistry.address, one);
  }
  return async () => void (await Promise.all(closers.map((close) => close())));
}
