// Requests to a lab's components, over connections that its backend opens.
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { connect, type Socket } from "node:net";
import { secure } from "@lenj/base";
import packet from "dns-packet";
import type { AdminCredentials } from "../../state/drivers/admin-credentials.js";
import type { Endpoint } from "../component-flags.js";

export const probeMsMax = 2_000;

export type Connect = (endpoint: Endpoint, signal: AbortSignal) => Promise<Socket>;

export const connectDirectly: Connect = async ({ address, port }, signal) => {
  const socket = connect({ host: address, port }).on("error", () => {});
  await once(socket, "connect", { signal }).catch((error: unknown) => {
    socket.destroy();
    throw error;
  });
  return socket;
};

/** Undefined if the connection or `use` fails, or takes too long. */
async function probe<T>(
  open: Connect,
  endpoint: Endpoint,
  timeoutMs: number,
  use: (socket: Socket, signal: AbortSignal) => Promise<T>,
): Promise<T | undefined> {
  const signal = AbortSignal.timeout(timeoutMs);
  let socket: Socket | undefined;
  try {
    socket = (await open(endpoint, signal)).on("error", () => {});
    return await use(socket, signal);
  } catch {
    return undefined;
  } finally {
    socket?.destroy();
  }
}

/** The HTTP status code of a health check. The request holds no secret, so the server's certificate may be self-signed. */
export function probeHealth(
  open: Connect,
  endpoint: Endpoint,
  path: string,
  tls: boolean | (() => AdminCredentials),
  timeoutMs = probeMsMax,
): Promise<number | undefined> {
  return probe(open, endpoint, timeoutMs, async (socket, signal) => {
    const connection = tls ? await secure({ socket, ...(tls !== true && tls()), rejectUnauthorized: false }, signal) : socket;
    const createConnection = (): Socket => connection;
    const request = get({ host: endpoint.address, port: endpoint.port, path, signal, createConnection }).on("error", () => {});
    const [response] = (await once(request, "response")) as [IncomingMessage];
    request.destroy();
    return response.statusCode;
  });
}

/** Whether a DNS server returns an address for this name, over TCP. */
export async function probeDNS(open: Connect, address: string, name: string, timeoutMs: number): Promise<boolean> {
  const answers = await probe(open, { address, port: 53 }, timeoutMs, async (socket, signal) => {
    signal.addEventListener("abort", () => socket.destroy(), { once: true });
    socket.write(packet.streamEncode({ type: "query", id: 1, questions: [{ type: "A", name }] }));
    let bytes = Buffer.alloc(0);
    for await (const chunk of socket) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length >= 2 && bytes.length >= bytes.readUInt16BE() + 2) return packet.streamDecode(bytes).answers;
    }
    return undefined;
  });
  return answers?.some(({ type }) => type === "A") === true;
}
