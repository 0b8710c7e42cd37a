// Opens, reads, relays and closes connections. A stream that was cut off must not look complete.
//
// C1. A relay passes a FIN on after all data before it, and leaves the other direction open.
// C2. A relay passes a reset, a failure or a local destroy() on as a reset. Connections other than plain TCP can only be closed.
// C3. A relay handles every "error" event of both connections.
// C4. A relay owns the chunks that it reads. Between two sockets, it empties each when it is written.
import { on, once } from "node:events";
import { type AddressInfo, type Server, Socket } from "node:net";
import type { Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import { attempt, hasCode } from "../errors.js";

const queuedChunksMax = 4;
/** How long a peer may take to hang up after it was sent everything. */
const goodbyeMs = 30_000;
const nothing = Buffer.alloc(0);

/** Resolves with the port. By default that is any free one on 127.0.0.1. */
export async function listen(server: Server, port = 0, address = "127.0.0.1"): Promise<number> {
  await once(server.listen(port, address), "listening");
  return (server.address() as AddressInfo).port;
}

/** Whether a socket that is connecting gets through. Closes it. */
export const isConnecting = (socket: Socket): Promise<boolean> =>
  once(socket, "connect")
    .then(Boolean, () => false)
    .finally(() => socket.destroy());

/** Resolves when the kernel has the bytes. */
export const send = (socket: Duplex, bytes: Uint8Array): Promise<void> =>
  new Promise((resolve, reject) => socket.write(bytes, (error) => (error ? reject(error) : resolve())));

/** Ends with the peer's FIN, and leaves the other direction open. After a reset, it yields what has arrived and then throws. */
export async function* receive(socket: Duplex): AsyncGenerator<Buffer> {
  socket.allowHalfOpen = true;
  if (!socket.readableEnded && !socket.destroyed)
    for await (const [chunk] of on(socket.resume(), "data", { close: ["end", "close"], highWaterMark: queuedChunksMax })) yield chunk;
  await expectFIN(socket);
}

async function expectFIN(socket: Duplex): Promise<void> {
  if (!socket.readableEnded) throw socket.errored ?? new Error("The connection was closed");
  // libuv reports a reset that arrives together with data as the end. The next write reveals it.
  if (socket instanceof Socket && socket.writable)
    await send(socket, nothing).catch((error: unknown) => hasCode("ECONNRESET")(error) && Promise.reject(error));
}

/** Node.js cannot reset a connection that is not plain TCP, or while it is opening it or shutting it down. */
export function reset(socket: Duplex): void {
  const isSteady = socket instanceof Socket && !socket.destroyed && !socket.connecting && socket.writableEnded === socket.writableFinished;
  if (!isSteady || attempt(() => socket.resetAndDestroy()) === undefined) socket.destroy();
}

/**
 * Ends a connection that somebody still reads from. It is closed when the peer has hung up: closing a socket with unread input
 * makes the kernel reset the connection, which takes back what the peer has not read yet.
 */
export function closeGently(connection: Duplex): void {
  if (connection.destroyed) return;
  const startWaiting = (): void => {
    const timer = setTimeout(() => connection.destroy(), goodbyeMs).unref();
    connection.once("close", () => clearTimeout(timer));
  };
  if (connection.writableFinished) startWaiting();
  else connection.once("finish", startWaiting).end();
}

/** Copies both ways. Either side may still be connecting. Resolves when both are closed, and never rejects. */
export async function relay(first: Duplex, second: Duplex): Promise<void> {
  await Promise.all([carry(first, second), carry(second, first)]);
}

async function carry(from: Duplex, to: Duplex): Promise<void> {
  const closed = from.destroyed ? undefined : new Promise((resolve) => from.once("close", resolve));
  if (from instanceof Socket) from.setNoDelay(true);
  from.allowHalfOpen = true;
  const isDisposable = from instanceof Socket && to instanceof Socket;
  const onData = (chunk: Buffer): void => {
    if (to.writable && !to.write(chunk, (error) => isDisposable && !error && free(chunk))) from.pause();
  };
  from
    .on("error", () => {})
    .on("data", onData)
    .resume();
  to.on("drain", () => from.resume());
  await finished(from, { writable: false }).catch(() => {});
  const isComplete = await expectFIN(from).then(
    () => true,
    () => false,
  );
  if (isComplete) to.end();
  await closed;
  // What the other side still sends has no reader.
  to.resume();
  if (isComplete) return closeGently(to);
  // A server may respond and then reset, because it has not read the whole request.
  if (from.errored !== null && to.writable && to.writableLength > 0) await send(to, nothing).catch(() => {});
  reset(to);
}

/** Otherwise a fast stream's buffers cause a full garbage collection for every 64 MB, which takes a third of its time. Node.js 20 cannot do it. */
function free({ buffer, length }: Buffer): void {
  if (length === buffer.byteLength) (buffer as { transfer?: (length: number) => unknown }).transfer?.(0);
}
