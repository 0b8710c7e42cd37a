// The lab API of a Compose lab with TLS, for the SDKs' fixtures. The lab's server itself listens only on a Unix socket.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { pipeline } from "node:stream/promises";
import { createServer, type TLSSocket } from "node:tls";
import { isListening } from "../../../api/drivers/connect.js";
import { socketAddress } from "../../../api/drivers/socket-address.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { apiSocketOf } from "../../../topology/config.js";
import { startComposeServer } from "./start-server.js";

/** Accepts only the lab's administrators, on 127.0.0.1. It lasts as long as this process, and does not keep it alive. Returns its port. */
export async function bridgeLabApi(lab: Lab): Promise<number> {
  const [ca, cert, key] = ["ca.crt", "lab-api.crt", "lab-api.key"].map((file) => readFileSync(`${lab.paths.pki}/${file}`));
  const path = apiSocketOf(lab.paths);
  const relay = async (client: TLSSocket): Promise<void> => {
    if (![client.unref().getPeerCertificate().subject.O].flat().includes("system:masters")) throw new Error("Not an administrator");
    await startComposeServer(lab, () => isListening(path));
    await pipeline(client, connect(socketAddress(path)).unref(), client);
  };
  const server = createServer({ ca, cert, key, requestCert: true, ALPNProtocols: ["h2"], noDelay: true }, (client) => {
    client.on("error", () => client.destroy());
    relay(client).catch(() => client.destroy());
  });
  await once(server.listen(0, "127.0.0.1").unref(), "listening");
  return (server.address() as AddressInfo).port;
}
