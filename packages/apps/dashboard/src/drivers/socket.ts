// Serves the data interface on one WebSocket.
import { attempt } from "@lenj/base";
import type { WebSocket } from "ws";
import { isRequest } from "../protocol/calls.js";
import { Dispatcher, type Handler } from "../protocol/dispatcher.js";

/** A page with more unsent data than this is disconnected, and then connects again. */
const backlogBytesMax = 64 * 1024 * 1024;
/** RFC 6455, section 7.4.1. */
const invalidPayload = 1007;

export function serveSocket(socket: WebSocket, handlers: readonly Handler[]): void {
  const dispatcher = new Dispatcher(handlers, (reply) => {
    if (socket.bufferedAmount > backlogBytesMax) socket.terminate();
    else socket.send(JSON.stringify(reply));
  });
  socket.on("message", (data: Buffer) => {
    const request = parseOrUndefined(data.toString());
    if (isRequest(request)) dispatcher.receive(request);
    else socket.close(invalidPayload, "Not a request of the dashboard's protocol");
  });
  socket.on("error", () => socket.terminate());
  socket.once("close", () => dispatcher.close());
}

function parseOrUndefined(text: string): unknown {
  return attempt(() => JSON.parse(text));
}
