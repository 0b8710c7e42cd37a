// TLS on a connection that is already open.
import { type ConnectionOptions, connect, type TLSSocket } from "node:tls";

/**
 * Resolves after the handshake. An HTTP request must not get the socket sooner: newer versions of Node.js take the server's unread
 * handshake for a stale response, and fail with "socket hang up". The caller closes `options.socket`.
 */
export function secure(options: ConnectionOptions, signal?: AbortSignal): Promise<TLSSocket> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    signal?.addEventListener("abort", () => reject(signal.reason), { once: true });
    const socket = connect(options, () => resolve(socket));
    socket.on("error", reject).once("close", () => reject(new Error("socket hang up")));
  });
}
