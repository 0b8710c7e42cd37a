// A streamed answer (a watch, a log) as messages of a WebSocket, for clients that ask for one: each write is one message.
//
// Documents in JSON travel as text, other bytes as binary messages, or as base64 text under the protocol that says so.
// Source: k8s.io/streaming wsstream (Reader), k8s.io/apiserver endpoints/handlers/watch.go (HandleWS).
import { acceptWebSocket, offeredProtocols } from "@lenj/streaming";
import type { WebSocket } from "ws";
import { bearerProtocolPrefix } from "../../proxy/relay.js";
import type { ResponseStream, UpgradeRequest } from "../../rest/exchange.js";

const base64Protocol = "base64.binary.k8s.io";
const brokenOff = 1011;

/** Completes the handshake at once; a client whose request is no proper one is told so and gets a stream that is closed. */
export function startWebSocketAnswer(upgrade: UpgradeRequest, contentType: string): ResponseStream {
  const protocol = offeredProtocols(upgrade, "sec-websocket-protocol").find((name) => !name.startsWith(bearerProtocolPrefix)) ?? "";
  const isText = contentType.startsWith("application/json");
  let socket: WebSocket | undefined;
  void acceptWebSocket(upgrade, protocol, (accepted) => {
    socket = accepted;
    // Clients have nothing to say here; reading it keeps pings and the goodbye working.
    accepted.resume();
    // Tells readers of bytes that the stream stands before there is anything to say. A watch has events only.
    if (!isText && !contentType.endsWith("stream=watch")) accepted.send(Buffer.alloc(0));
  });
  return {
    keepsMessages: true,
    write: (chunk) =>
      new Promise((resolve, reject) => {
        if (socket === undefined) return reject(new Error("The client's WebSocket handshake was malformed"));
        const bytes = Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
        const message = isText ? bytes.toString("utf8") : protocol === base64Protocol ? bytes.toString("base64") : bytes;
        socket.send(message, (error) => (error ? reject(error) : resolve()));
      }),
    end: () => socket?.close(1000),
    destroy: () => socket?.close(brokenOff, "the stream was interrupted"),
  };
}
