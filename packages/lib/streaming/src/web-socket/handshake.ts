// WebSocket handshakes with Kubernetes' protocol names, some of which the library takes for malformed.
import type { IncomingMessage } from "node:http";
import { type WebSocket, WebSocketServer } from "ws";
import type { Upgrade } from "../drivers/upgrade.js";

/** Larger messages end the connection. */
const messageBytesMax = 32 * 1024 * 1024;

const chosen = new WeakMap<IncomingMessage, string>();
const server = new WebSocketServer({ noServer: true, maxPayload: messageBytesMax, perMessageDeflate: false, clientTracking: false });
server.on("headers", (headers, request) => {
  const name = chosen.get(request);
  if (name !== undefined) headers.push(`Sec-WebSocket-Protocol: ${name}`);
});

/**
 * Completes the handshake under `protocol` ("": none). `use` is called at once, before the first message can arrive, and has to listen
 * then: a message that nobody listens to is lost. Undefined when the client's request was no proper handshake.
 */
export function acceptWebSocket<T>(upgrade: Upgrade, protocol: string, use: (socket: WebSocket) => T): Promise<T | undefined> {
  const { request, socket, head } = upgrade;
  delete request.headers["sec-websocket-protocol"];
  if (protocol !== "") chosen.set(request, protocol);
  return new Promise((resolve, reject) => {
    socket.once("close", () => resolve(undefined));
    server.handleUpgrade(request, socket, head, (accepted) => {
      accepted.on("error", () => {
        // "close" follows.
      });
      try {
        resolve(use(accepted));
      } catch (error) {
        accepted.terminate();
        reject(error);
      }
    });
  });
}
