// The host's end of the gateway container's HTTP CONNECT proxy.
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { connectInside } from "../../../api/drivers/tunnels.js";
import type { ServiceProxy } from "../../../api/lab-client.js";
import type { LabPaths } from "../../../topology/config.js";
import { type Container, gatewayPorts, hostPortOf, serviceOf } from "../status.js";

export const secretHeader = "proxy-authorization";
const responseMsMax = 2_000;

/** Every user of the host can connect to a published port. Only those with the administrator's key get a tunnel. */
export const tunnelSecretOf = ({ pki }: LabPaths): string =>
  createHmac("sha256", readFileSync(`${pki}/admin.key`))
    .update("tunnel")
    .digest("hex");

/** Undefined unless the gateway is running. */
export function findTunnel(containers: readonly Container[], paths: LabPaths): ServiceProxy["server"] | undefined {
  const gateway = containers.find((container) => serviceOf(container) === "gateway" && container.State.Status === "running");
  const port = gateway && hostPortOf(gateway, gatewayPorts.tunnel);
  return port === undefined ? undefined : { host: "127.0.0.1", port: Number(port), headers: { [secretHeader]: tunnelSecretOf(paths) } };
}

/** A page of a server in the lab; undefined unless it responds with 200 in time. */
export async function readPageInside(tunnel: ServiceProxy["server"], url: string, allowanceMs = 0): Promise<string | undefined> {
  const signal = AbortSignal.timeout(responseMsMax + allowanceMs);
  try {
    const socket = await connectInside(tunnel, new URL(url).host, signal);
    const request = get(url, { createConnection: () => socket, signal }).on("error", () => socket.destroy());
    const [response] = (await once(request, "response")) as [IncomingMessage];
    const page = await text(response);
    return response.statusCode === 200 ? page : undefined;
  } catch {
    return undefined;
  }
}
