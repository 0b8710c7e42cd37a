// A connection of D-Bus on a unix socket. Source: the D-Bus specification, "Authentication Protocol".
import { connect, type Socket } from "node:net";
import { type Call, decodeReply, encodeCall, type Reply } from "./message.js";

/** Sends `calls` in order and reports every incoming message. The caller handles the socket's errors and destroys it. */
export function connectBus(path: string, calls: readonly Call[], onMessage: (message: Reply) => void): Socket {
  const socket = connect(path);
  let received = Buffer.alloc(0);
  let isGreeted = false;
  socket.on("data", (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (!isGreeted) {
      // One line of text completes authentication. Data that arrives in the same chunk is ignored.
      const greetingEnd = received.indexOf("\r\n");
      if (greetingEnd === -1) return;
      isGreeted = true;
      received = received.subarray(greetingEnd + 2);
      socket.write(Buffer.concat(calls.map((call, place) => encodeCall(call, place + 1))));
    }
    for (let message = decodeReply(received); message !== undefined && !socket.destroyed; message = decodeReply(received)) {
      received = received.subarray(message.length);
      onMessage(message);
    }
  });
  const user = Buffer.from(String(process.getuid?.() ?? 0)).toString("hex");
  socket.write(`\0AUTH EXTERNAL ${user}\r\nBEGIN\r\n`);
  return socket;
}
