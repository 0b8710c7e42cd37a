import { connect as connectPlain, type Socket } from "node:net";
import { connect as connectTLS } from "node:tls";
import { clientSecureContext, defined, slowHandshakes } from "@lenj/base";
import type { ClientTLS } from "../../../client-port.js";

/** Of all connections: what is read leaves it before anything else is read. */
const readBuffer = Buffer.allocUnsafeSlow(64 * 1_024);

/** What the receiver of `onBytes` may keep. */
export const kept = (bytes: Buffer): Buffer => (bytes.buffer === readBuffer.buffer ? Buffer.from(bytes) : bytes);

/**
 * Memory of its own for each read, as sockets take it, is 64 KB at a time, most of it given back: the garbage collector runs for that again and
 * again. So all read into one place, and whoever keeps something copies it.
 *
 * @param target "host:port", or "unix:" with a path.
 * @param onBytes gets what has come, to be read before it returns; see {@link kept}.
 */
export function connectTo(target: string, tls: ClientTLS | undefined, onBytes: (bytes: Buffer) => void): Socket {
  const onread = {
    buffer: readBuffer,
    callback: (length: number): boolean => {
      onBytes(readBuffer.subarray(0, length));
      return true;
    },
  };
  if (target.startsWith("unix:")) return connectPlain({ path: target.slice("unix:".length), onread });
  const at = target.lastIndexOf(":");
  const [host, port] = [target.slice(0, at).replace(/^\[|\]$/g, ""), Number(target.slice(at + 1))];
  if (tls === undefined) return connectPlain({ host, port, noDelay: true, onread, ...slowHandshakes });
  const { serverName, checkServerIdentity, isUnverified } = tls;
  const socket = connectTLS({
    host,
    port,
    ...slowHandshakes,
    ALPNProtocols: ["h2"],
    // tls.connect() documents `onread`, but @types/node 20 declares it for net.connect() only.
    ...({ onread } as object),
    secureContext: clientSecureContext(tls),
    ...defined({ servername: serverName, checkServerIdentity }),
    ...(isUnverified === true ? { rejectUnauthorized: false } : {}),
  });
  socket.setNoDelay(true);
  socket.on("secureConnect", () => {
    if (socket.alpnProtocol !== "h2") socket.destroy(new Error(`${target} does not speak HTTP/2`));
  });
  return socket;
}
