// Serves the SDKs in a lab whose API server is upstream's, which has no gRPC API. Each call becomes one request to its REST API.
import { readFileSync } from "node:fs";
import type { Server as Listener } from "node:net";
import type { TLSSocket } from "node:tls";
import { closerOf } from "@lenj/base";
import { createServerDriver, TLSServer } from "@lenj/grpc";
import { PodServiceService, ResourceServiceService, SchemaServiceService } from "@lenj/proto/lenj";
import type { Lab } from "../../state/drivers/lab-state.js";
import { podHandlers } from "./pods.js";
import { resourceHandlers, schemaHandlers } from "./resources.js";
import { type GatewayPeer, RestClient, rpcStatusOf } from "./rest.js";

const messageBytesMax = 8 * 1024 * 1024;

/** Returns the function that ends the listener and its connections. */
export function serveGrpcGateway(listener: Listener, lab: Lab): () => Promise<void> {
  const rest = new RestClient(lab);
  const driver = createServerDriver({ receiveBytesMax: messageBytesMax, toStatus: rpcStatusOf });
  driver.addService(ResourceServiceService, resourceHandlers(rest));
  driver.addService(SchemaServiceService, schemaHandlers(rest));
  driver.addService(PodServiceService, podHandlers(rest));
  const [ca, cert, key] = ["ca.crt", "apiserver.crt", "apiserver.key"].map((file) => readFileSync(`${lab.paths.pki}/${file}`));
  // A client without a certificate may have a token.
  const server = new TLSServer({ ca, cert, key, ALPNProtocols: ["h2"], requestCert: true, rejectUnauthorized: false });
  server.on("secureConnection", (socket) => driver.accept(socket, peerOf(socket)));
  const closeListener = closerOf(listener);
  listener.on("connection", (socket) => server.emit("connection", socket.setNoDelay(true)));
  return async () => {
    void closeListener();
    rest.close();
    await driver.close();
  };
}

function peerOf(socket: TLSSocket): GatewayPeer {
  const subject = socket.authorized ? socket.getPeerCertificate().subject : undefined;
  return {
    address: `${socket.remoteAddress}:${socket.remotePort}`,
    commonName: [subject?.CN].flat()[0],
    groups: [subject?.O ?? []].flat(),
  };
}
