// Reads and relays connections so that a reset stays a reset. A stream that was cut off must not look complete.
import { on } from "node:events";
import { Socket } from "node:net";
import { Duplex } from "node:stream";

const queuedChunksMax = 4;

/** Ends with the peer's FIN, and leaves the other direction open. After a reset, it yields what has arrived and then throws. */
export async function* receive(socket: Duplex): AsyncGenerator<Buffer> {
  socket.allowHalfOpen = true;
  if (!socket.readableEnded && !socket.destroyed)
    for await (const [chunk] of on(socket.resume(), "data", { close: ["end", "close"], highWaterMark: queuedChunksMax })) yield chunk;
  if (!socket.readableEnded) throw socket.errored ?? new Error("The connection was closed");
  // libuv reports a reset that arrives together with data as the end. The next write reveals it.
  if (socket.writable)
    await send(socket, Buffer.alloc(0)).catch((error: NodeJS.ErrnoException) => error.code === "ECONNRESET" && Promise.reject(error));
}

/** Resolves when the kernel has the bytes. */
export const send = (socket: Duplex, bytes: Uint8Array): Promise<void> =>
  new Promise((resolve, reject) => socket.write(bytes, (error) => (error ? reject(error) : resolve())));

/** Node.js cannot reset a connection while it is shutting it down. A socket must be TCP. */
export function reset(socket: Duplex): void {
  if (socket instanceof Socket && !socket.destroyed && socket.writableEnded === socket.writableFinished) socket.resetAndDestroy();
  else socket.destroy();
}

/** Resolves when both directions have ended. */
export async function relay(client: Duplex, server: Duplex): Promise<void> {
  const copy = async (from: Duplex, to: Duplex): Promise<void> => {
    for await (const chunk of receive(from)) await send(to, chunk);
    to.end();
  };
  const resetBoth = (): void => [client, server].forEach(reset);
  const responses = copy(server, client).catch(resetBoth);
  // A server may respond and disconnect before it has read the request.
  await copy(client, server).catch(() => (server.destroyed ? responses.then(resetBoth) : resetBoth()));
  await responses;
}

/** A stream that fails if `socket` is reset, but only once its reader has all that came before. */
export function streamOf(socket: Socket, decode = (chunks: AsyncIterable<Buffer>): AsyncIterable<Buffer> => chunks): Duplex {
  const chunks = decode(receive(socket.on("error", () => {})))[Symbol.asyncIterator]();
  return new Duplex({
    readableHighWaterMark: 0,
    read(): void {
      chunks.next().then(
        ({ done, value }) => this.push(done ? null : value),
        (error: Error) => this.destroy(error),
      );
    },
    // The reader gets the error. Node.js ends an HTTP request with an empty write, which fails if the server has already closed.
    write: (chunk, _, done) => void (chunk.length === 0 ? done() : socket.write(chunk, () => done())),
    final: (done) => void socket.end(() => done()),
    destroy(error, done): void {
      socket.destroy();
      done(error);
    },
  });
}
