// `deploy.js entrance`, which the CLI of an earlier release runs in a container to open tunnels to Services.
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { openTunnel } from "../../../api/drivers/tunnels.js";
import { ownProgram } from "../../../host/drivers/own-programs.js";
import { tryRun } from "../../../host/drivers/run.js";
import { addressPlan } from "../../../topology/addresses.js";
import type { LabPaths } from "../../../topology/config.js";
import { SupervisedProcess } from "../../namespaces/drivers/supervised-process.js";
import { Gateway } from "../../namespaces/network/drivers/gateway.js";
import { secretHeader } from "./tunnel.js";

const secretName = "LENJ_ENTRANCE_SECRET";
const proxyLog = "/tmp/proxy.log";

/** Prints its address, and resolves when standard input ends. @deprecated The gateway container does this. */
export async function serveEntrance(paths: Pick<LabPaths, "kubeconfigs">): Promise<void> {
  const address = networkInterfaces()["eth0"]?.[0]?.address;
  if (address === undefined) throw new Error("There is no eth0");
  const ended = new Promise<void>((resolve) => process.stdin.resume().once("end", resolve));
  // Packets need a route before the proxy's rules rewrite their destination.
  await tryRun("ip", ["route", "add", addressPlan.serviceCIDR, "dev", "eth0", "src", address]);
  const gateway = new Gateway(
    new SupervisedProcess({
      spec: { name: "proxy" },
      logFile: proxyLog,
      command: () => ({
        program: process.execPath,
        args: [ownProgram("proxy"), ...Gateway.argsOf(paths)],
        env: process.env,
        entersPidNamespace: false,
      }),
      onEvent: () => {},
    }),
  );
  await gateway.acquire().catch((cause: unknown) => {
    throw new Error(`its proxy is not ready:\n${readFileSync(proxyLog, "utf8").slice(-2_000)}`, { cause });
  });
  const tunnels = new Set<Socket>();
  const server = createServer();
  server.on("connect", (request, socket) => {
    if (request.headers[secretHeader] === process.env[secretName]) openTunnel(request, socket, tunnels);
    else socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
  });
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  process.stdout.write(`${address}:${(server.address() as AddressInfo).port}\n`);
  await ended;
  for (const tunnel of tunnels) tunnel.destroy();
  server.close();
  await gateway.release();
}
