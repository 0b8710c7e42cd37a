import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { createServer, type TLSSocket } from "node:tls";
import { listen, relay } from "@lenj/base";
import { isListening } from "../../../api/drivers/connect.js";
import { socketAddress } from "../../../api/drivers/socket-address.js";
import type { Lab } from "../../../state/drivers/lab-state.js";
import { apiSocketOf } from "../../../topology/config.js";
import { startComposeServer } from "./start-server.js";

/** Accepts only the lab's administrators, on 127.0.0.1. It lasts as long as this process, and does not keep it alive. Returns its port. */
export async function bridgeLabApi(lab: Lab): Promise<number> {
  const [ca, cert, key] = ["ca.crt", "lab-api.crt", "lab-api.key"].map((file) => readFileSync(`${lab.paths.pki}/${file}`));
  const path = apiSocketOf(lab.paths);
  const admit = async (client: TLSSocket): Promise<void> => {
    if (![client.unref().getPeerCertificate().subject.O].flat().includes("system:masters")) throw new Error("Not an administrator");
    await startComposeServer(lab, () => isListening(path));
    await relay(client, connect(socketAddress(path)).unref());
  };
  const server = createServer({ ca, cert, key, requestCert: true, ALPNProtocols: ["h2"], noDelay: true }, (client) => {
    client.on("error", () => client.destroy());
    admit(client).catch(() => client.destroy());
  });
  return listen(server.unref());
}
