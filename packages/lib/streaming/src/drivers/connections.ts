// Closes and joins connections without losing data in flight.
import type { Duplex } from "node:stream";

/** How long a peer may take to hang up after it was sent everything. */
const goodbyeMs = 30_000;

/**
 * Ends a connection that somebody still reads from. It is closed when the peer has hung up: closing a socket with unread input
 * makes the kernel reset the connection, which takes back what the peer has not read yet.
 */
export function closeGently(connection: Duplex): void {
  if (connection.destroyed) return;
  const startWaiting = (): void => {
    const timer = setTimeout(() => connection.destroy(), goodbyeMs);
    timer.unref();
    connection.once("close", () => clearTimeout(timer));
  };
  if (connection.writableFinished) startWaiting();
  else connection.once("finish", startWaiting);
  connection.end();
}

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

interface SocketLike extends Duplex {
  setTimeout?(ms: number): void;
  setNoDelay?(on: boolean): void;
  setKeepAlive?(on: boolean, delayMs: number): void;
}

const keepAliveMs = 60_000;

/** Pipes both ways until both connections are closed. Data from one side reaches the other even if the sender has disconnected. */
export function joinConnections(first: Duplex, second: Duplex): Promise<void> {
  return new Promise((resolve) => {
    let open = 2;
    const carry = (from: SocketLike, to: Duplex): void => {
      from.setTimeout?.(0);
      from.setNoDelay?.(true);
      from.setKeepAlive?.(true, keepAliveMs);
      from.on("error", () => {
        // Its "close" follows.
      });
      from.pipe(to);
      from.once("close", () => {
        // The other side's data has no reader any more.
        to.unpipe(from);
        to.resume();
        closeGently(to);
        open -= 1;
        if (open === 0) resolve();
      });
    };
    carry(first, second);
    carry(second, first);
  });
}
