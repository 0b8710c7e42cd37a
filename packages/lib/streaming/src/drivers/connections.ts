// Relays the connections of streaming sessions without losing data in flight.

import { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { relay } from "@lenj/base";

type Done = (error?: Error | null) => void;

/**
 * Lets a socket be read to its end when its peer has stopped listening. Servers close their connection right after their last words;
 * something said to them meanwhile fails, and a socket that fails drops what it has not been asked for yet.
 * Node.js has no way to survive a failed write, other than to replace the methods that a stream's implementer provides.
 */
export function readToTheEnd(socket: Duplex): void {
  const isGone = (error?: Error | null): boolean => ["EPIPE", "ECONNRESET"].includes((error as NodeJS.ErrnoException | null)?.code ?? "");
  const forgive =
    (done: Done): Done =>
    (error) =>
      done(isGone(error) ? null : error);
  const { _write: write, _writev: writeMany, destroy } = socket;
  socket._write = (chunk, encoding, done) => write.call(socket, chunk, encoding, forgive(done));
  if (writeMany !== undefined) socket._writev = (chunks, done) => writeMany.call(socket, chunks, forgive(done));
  let hasEnded = false;
  socket.destroy = (error) => {
    if (!isGone(error) || hasEnded || socket.readableEnded || socket.destroyed) return destroy.call(socket, error);
    hasEnded = true;
    socket.push(null);
    socket.once("end", () => destroy.call(socket));
    return socket;
  };
}

const keepAliveMs = 60_000;

/** A session may be silent for as long as its peers are there. Resolves when both connections are closed. */
export function relaySession(first: Duplex, second: Duplex): Promise<void> {
  for (const side of [first, second]) if (side instanceof Socket) side.setTimeout(0).setKeepAlive(true, keepAliveMs);
  return relay(first, second);
}
