// A connection of D-Bus on a unix socket. Source: the D-Bus specification, "Authentication Protocol".
import { connect, type Socket } from "node:net";
import { type Answer, type Call, decodeAnswer, encodeCall } from "./message.js";

/** Makes `calls` in order, and tells of all that comes. Errors and the end are the socket's, which is the caller's to destroy. */
export function connectBus(path: string, calls: readonly Call[], onMessage: (message: Answer) => void): Socket {
  const socket = connect(path);
  let received = Buffer.alloc(0);
  let isGreeted = false;
  socket.on("data", (chunk: Buffer) => {
    received = Buffer.concat([received, chunk]);
    if (!isGreeted) {
      // A line of text says that we may talk. What comes in one piece with our greeting is never looked at.
      const greetingEnd = received.indexOf("\r\n");
      if (greetingEnd === -1) return;
      isGreeted = true;
      received = received.subarray(greetingEnd + 2);
      socket.write(Buffer.concat(calls.map((call, place) => encodeCall(call, place + 1))));
    }
    for (let message = decodeAnswer(received); message !== undefined && !socket.destroyed; message = decodeAnswer(received)) {
      received = received.subarray(message.length);
      onMessage(message);
    }
  });
  const user = Buffer.from(String(process.getuid?.() ?? 0)).toString("hex");
  socket.write(`\0AUTH EXTERNAL ${user}\r\nBEGIN\r\n`);
  return socket;
}
