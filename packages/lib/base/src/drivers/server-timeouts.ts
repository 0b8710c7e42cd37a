// How long a server waits for a client that has connected but not yet made a request. Source: k8s.io/apiserver pkg/server/secure_serving.go.
import type { Server } from "node:http";

/** For the TLS handshake, and again for the headers of each HTTP/1.1 request. */
const headersMsMax = 32_000;

/** Options for Node.js's HTTP, HTTPS and TLS servers. A request's body and its response may take any time. */
export const serverTimeouts = {
  handshakeTimeout: headersMsMax,
  headersTimeout: headersMsMax,
  requestTimeout: 0,
  connectionsCheckingInterval: 1_000,
} as const;

/** Makes a timeout close the connection without a response, as Go does. Node.js sends 408, which a client can take for its next response. */
export function closingOnTimeout<S extends Server>(server: S): S {
  return server.on("clientError", ({ code = "" }: NodeJS.ErrnoException, socket) => {
    const status = code === "HPE_HEADER_OVERFLOW" ? "431 Request Header Fields Too Large" : "400 Bad Request";
    if (code.startsWith("HPE_") && socket.writable) socket.write(`HTTP/1.1 ${status}\r\nConnection: close\r\n\r\n`);
    socket.destroy();
  });
}

/** Call for a server that is handed its connections: Node.js enforces the timeouts from this event until `close()`. */
export function startTimeouts(server: Server): void {
  server.emit("listening");
}
