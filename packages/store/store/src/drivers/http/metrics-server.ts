// Metrics, health and version at addresses of their own, with clients' TLS where the address says https.
// Source: etcd server/embed/etcd.go (serveMetrics).

import { once } from "node:events";
import { createServer, type RequestListener, type Server } from "node:http";
import { createServer as createSecureServer, type ServerOptions } from "node:https";
import { closerOf, closingOnTimeout, serverTimeouts } from "@lenj/base";
import { createTLSFilesCheck } from "@lenj/component-base";
import { idlePageTimeoutMs } from "@lenj/grpc";
import type { TLSFiles } from "../../config.js";
import { materialOf, versionsOf } from "../face.js";

const timeouts = { ...serverTimeouts, keepAliveTimeout: idlePageTimeoutMs };

/** Listens; returns the function that stops. */
export async function serveMetrics(url: string, tls: TLSFiles, onRequest: RequestListener): Promise<() => Promise<void>> {
  const { protocol, hostname, port } = new URL(url);
  const server = protocol === "https:" ? secureServer(tls, onRequest) : createServer(timeouts, onRequest);
  const close = closerOf(closingOnTimeout(server));
  await once(server.listen(Number(port), hostname.replace(/^\[|\]$/g, "")), "listening");
  return close;
}

function secureServer(tls: TLSFiles, onRequest: RequestListener): Server {
  const secrets = (): ServerOptions => {
    const { cert, key, ca } = materialOf(tls);
    return { cert, key, ...(ca === undefined ? {} : { ca }), ...versionsOf(tls) };
  };
  const mutual = { requestCert: tls.requireClientCert, rejectUnauthorized: tls.requireClientCert };
  const server = createSecureServer({ ...secrets(), ...mutual, ...timeouts }, onRequest);
  return server.prependListener(
    "connection",
    createTLSFilesCheck(tls, () => server.setSecureContext(secrets())),
  );
}
