// The gateway container: the host's way into a Compose lab. On Docker Desktop, the host can reach only published ports.
//
// Owns:  a proxy, the ingress proxy, and the listeners for Ingresses, published Services and tunnels. They end with the container.

import { timingSafeEqual } from "node:crypto";
import { createServer as createHTTPServer } from "node:http";
import { createServer, type Socket } from "node:net";
import { labRanges, SystemClock, SystemRandom } from "@lenj/base";
import { createApiClient, loadKubeconfig } from "@lenj/client";
import { createLogger } from "@lenj/component-base";
import { openTunnel } from "../../../api/drivers/tunnels.js";
import { nodeArgs, ownProgram } from "../../../host/drivers/own-programs.js";
import { run } from "../../../host/drivers/run.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { addressPlan } from "../../../topology/addresses.js";
import { SupervisedProcess } from "../../namespaces/drivers/supervised-process.js";
import { Gateway } from "../../namespaces/network/drivers/gateway.js";
import { IngressOnDemand, ingressArgs, ingressProcess } from "../../namespaces/network/drivers/ingress.js";
import { publishedAddress } from "../../namespaces/network/drivers/published-services.js";
import { relayConnections } from "../../namespaces/network/drivers/relay.js";
import { gatewayPorts } from "../status.js";
import { secretHeader, tunnelSecretOf } from "./tunnel.js";

export async function serveGateway({ config, paths }: Lab, nodePorts: readonly number[]): Promise<void> {
  const address = addressPlan.ingressAddress;
  const logger = createLogger({ component: "lenj-gateway", format: "json", level: "info" });
  const clock = new SystemClock();
  const client = await createApiClient(await loadKubeconfig(`${paths.kubeconfigs}/admin-inside`), { clock });
  const supervise = (name: "proxy" | "ingress", flags: readonly string[]): SupervisedProcess => {
    const args = [...nodeArgs([name], ownProgram(name)), ...flags];
    return new SupervisedProcess({
      spec: { name },
      logFile: "/proc/self/fd/1",
      command: () => ({ program: process.execPath, args, env: process.env, entersPidNamespace: false }),
      onEvent: ({ text }) => logger.info(`${name} ${text}`),
    });
  };
  // Packets need a route before the proxy's rules rewrite their destination.
  await run("ip", ["route", "replace", labRanges.services, "dev", "eth0", "src", address]);
  await run("ip", ["route", "replace", "local", addressPlan.gatewayRange, "dev", "lo"]);
  supervise("proxy", Gateway.argsOf(paths)).start();

  const ingressProxy = new Gateway(supervise("ingress", ingressArgs(paths, config)), ingressProcess);
  const ingress = new IngressOnDemand(ingressProxy, { client, clock, random: new SystemRandom(), logger });
  ingress.watch();
  relayConnections(createServer().listen(gatewayPorts.http, address), (connection) => ingress.locate(80, connection));
  relayConnections(createServer().listen(gatewayPorts.https, address), (connection) => ingress.locate(443, connection));
  for (const port of nodePorts) relayConnections(createServer().listen(port, address), () => publishedAddress(client, { nodePort: port }));
  for (const [position, { target }] of (config.published ?? []).entries())
    relayConnections(createServer().listen(gatewayPorts.firstPublished + position, address), () => publishedAddress(client, target));

  const tunnels = new Set<Socket>();
  createHTTPServer((_, response) => response.writeHead(405).end())
    .on("connect", (request, socket) => {
      socket.on("error", () => socket.destroy());
      const [given, secret] = [Buffer.from(request.headers[secretHeader] ?? ""), Buffer.from(tunnelSecretOf(paths))];
      if (given.length === secret.length && timingSafeEqual(given, secret)) openTunnel(request, socket, tunnels);
      else socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
    })
    .listen(gatewayPorts.tunnel, address);
}
