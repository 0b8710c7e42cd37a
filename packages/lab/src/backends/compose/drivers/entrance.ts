// The way into the Services of a lab of containers: one more container beside them, with a proxy and a server that opens tunnels.
//
// Owns:  that container. It ends when its standard input does, so it goes with whoever started it, however that one ends.
import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo, Socket } from "node:net";
import { networkInterfaces } from "node:os";
import { openTunnel } from "../../../api/drivers/tunnels.js";
import type { ServiceProxy } from "../../../api/lab-client.js";
import { ownProgram } from "../../../host/drivers/own-programs.js";
import { tryRun } from "../../../host/drivers/run.js";
import { addressPlan } from "../../../topology/addresses.js";
import type { LabPaths } from "../../../topology/config.js";
import { SupervisedProcess } from "../../namespaces/drivers/supervised-process.js";
import { Gateway } from "../../namespaces/network/drivers/gateway.js";
import { type Container, serviceOf } from "../status.js";
import { firstLine } from "./engine.js";

const secretName = "LENJ_ENTRANCE_SECRET";
const secretHeader = "proxy-authorization";
const proxyLog = "/tmp/proxy.log";

/** Starts it, on the network of `containers`. */
export async function openEntrance(containers: readonly Container[]): Promise<ServiceProxy> {
  const beside = containers.find((container) => serviceOf(container) === "apiserver");
  const credentials = beside?.Mounts.find(({ Destination }) => Destination === "/credentials")?.Name;
  const network = Object.keys(beside?.NetworkSettings.Networks ?? {})[0];
  if (beside === undefined || credentials === undefined || network === undefined)
    throw new Error("The api-server's container has to be there to reach Services: `docker compose up -d`");
  const secret = randomBytes(24).toString("hex");
  const child = spawn(
    "docker",
    [
      ...["run", "--rm", "--interactive", "--init", `--name=lenj-entrance-${secret.slice(0, 8)}`, `--network=${network}`],
      ...["--cap-add=NET_ADMIN", `--env=${secretName}`, `--volume=${credentials}:/credentials:ro`],
      ...[beside.Config.Image, "packages/lab/dist/deploy.js", "entrance", "--state=/credentials"],
    ],
    // In a session of its own: Ctrl-C is for the experiment, which needs it to the end.
    { stdio: ["pipe", "pipe", "pipe"], detached: true, env: { ...process.env, [secretName]: secret } },
  );
  const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));
  const [host = "", port = ""] = (await firstLine(child, "Cannot reach the lab's Services")).split(":");
  return {
    server: { host, port: Number(port), headers: { [secretHeader]: secret } },
    close: () => {
      child.stdin.end();
      return ended;
    },
  };
}

/** Inside the container: says where it listens, and resolves when standard input has ended. */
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
  server.on("connect", ({ headers, url = "" }, socket) => {
    if (headers[secretHeader] === process.env[secretName]) openTunnel(url, socket, tunnels);
    else socket.end("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n");
  });
  await new Promise<void>((resolve) => server.listen(0, address, resolve));
  process.stdout.write(`${address}:${(server.address() as AddressInfo).port}\n`);
  await ended;
  for (const tunnel of tunnels) tunnel.destroy();
  server.close();
  await gateway.release();
}
