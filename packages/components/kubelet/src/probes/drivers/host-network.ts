// The sockets of probes and hooks.
import { once } from "node:events";
import { type RequestOptions, request as requestHTTP } from "node:http";
import { connect, isIP } from "node:net";
import { connect as connectTLS, type TLSSocket } from "node:tls";
import { readStart, responseTo, SystemClock } from "@lenj/base";
import { bodyBytesMax } from "../http-get.js";
import type { ProbeNetwork, ProbeReply, ProbeRequest } from "../prober.js";

export const hostNetwork: ProbeNetwork = {
  clock: new SystemClock(),
  get,
  async connect(host, port, signal) {
    const socket = connect({ host, port });
    await once(socket, "connect", { signal }).finally(() => socket.destroy());
  },
  probeGRPC: async (...call) => (await import("./grpc-handler.js")).probeGRPC(...call),
};

/** Probes do not verify certificates. A handshake that fails before the request is written has OpenSSL's reason as its code. */
async function handshake({ host, port, signal }: ProbeRequest): Promise<TLSSocket> {
  const socket = connectTLS({ host, port, rejectUnauthorized: false, ...(isIP(host) === 0 && { servername: host }) });
  await once(socket, "secureConnect", { signal }).catch((error: unknown) => {
    socket.destroy();
    throw error;
  });
  return socket;
}

async function get(request: ProbeRequest): Promise<ProbeReply> {
  const { protocol, headers, ...target } = request;
  const socket = protocol === "https:" ? await handshake(request) : undefined;
  const connection: RequestOptions = socket === undefined ? { agent: false } : { createConnection: () => socket };
  // Node.js writes each character of a header as one byte.
  const raw = headers.flat().map((text) => Buffer.from(text).toString("latin1"));
  const response = await responseTo(requestHTTP({ ...target, ...connection, headers: raw, insecureHTTPParser: true }));
  const head = { code: response.statusCode ?? 0, location: response.headers.location };
  try {
    return { ...head, body: (await readStart(response, bodyBytesMax - 1)).toString("utf8", 0, bodyBytesMax) };
  } catch {
    const timeout = "context deadline exceeded (Client.Timeout or context cancellation while reading body)";
    return { ...head, body: "", bodyProblem: request.signal.aborted ? timeout : "unexpected EOF" };
  }
}
