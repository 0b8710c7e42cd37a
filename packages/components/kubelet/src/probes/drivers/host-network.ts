// The sockets of probes and hooks.
import { once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { addAbortSignal } from "node:stream";
import { connect as connectTLS, type TLSSocket } from "node:tls";
import { getOrInsert, readStart, SystemClock } from "@lenj/base";
import { bodyBytesMax, formatHost } from "../http-get.js";
import type { ProbeNetwork, ProbeReply, ProbeRequest } from "../prober.js";
import { type HTTPResponse, readResponse } from "./http1-response.js";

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
async function handshake({ host, port, sender, signal }: ProbeRequest): Promise<TLSSocket> {
  const socket = connectTLS({
    host,
    port,
    rejectUnauthorized: false,
    ...(sender === "probe" && { ALPNProtocols: ["h2", "http/1.1"] }),
    ...(isIP(host) === 0 && { servername: host }),
  });
  await once(socket, "secureConnect", { signal }).catch((error: unknown) => {
    socket.destroy();
    throw error;
  });
  return socket;
}

/** Node.js writes each character of an HTTP/2 header as one byte. */
const asBytes = (text: string): string => Buffer.from(text).toString("latin1");

async function get(request: ProbeRequest): Promise<ProbeReply> {
  const secure = request.protocol === "https:" ? await handshake(request) : undefined;
  const socket = secure ?? connect({ host: request.host, port: request.port });
  // A hook has no timeout, so only this ends its request to a pod that has vanished.
  socket.setKeepAlive(true, 15_000);
  try {
    const { body, ...head } = await (secure?.alpnProtocol === "h2" ? getHTTP2 : getHTTP1)(request, socket);
    const timeout = "context deadline exceeded (Client.Timeout or context cancellation while reading body)";
    return await readStart(body, bodyBytesMax - 1).then(
      (start) => ({ ...head, body: start.toString("utf8", 0, bodyBytesMax) }),
      (error: Error) => ({ ...head, body: "", bodyProblem: request.signal.aborted ? timeout : error.message }),
    );
  } finally {
    socket.destroy();
  }
}

function getHTTP1({ path, headers, signal }: ProbeRequest, socket: Socket): Promise<HTTPResponse> {
  const lines = [`GET ${path} HTTP/1.1`, ...headers.map(([name, value]) => `${name}: ${value.trim()}`)];
  addAbortSignal(signal, socket).write(`${lines.join("\r\n")}\r\n\r\n`);
  return readResponse(received(socket));
}

async function* received(socket: Socket): AsyncGenerator<Buffer> {
  if (socket.connecting) await once(socket, "connect");
  // A socket that was reset has forgotten its addresses.
  const route = `${formatHost(socket.localAddress ?? "")}:${socket.localPort}->${formatHost(socket.remoteAddress ?? "")}:${socket.remotePort}`;
  try {
    yield* socket;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ECONNRESET") throw error;
    throw new Error(`read tcp ${route}: read: connection reset by peer`, { cause: error });
  }
}

async function getHTTP2({ host, port, path, headers, signal }: ProbeRequest, socket: Socket): Promise<HTTPResponse> {
  const http2 = await import("node:http2");
  // The stream gets the errors of its session.
  const session = http2.connect(`https://${formatHost(host)}:${port}`, { createConnection: () => socket }).on("error", () => undefined);
  const fields = new Map([[":path", [asBytes(path)]]]);
  for (const [name, value] of headers)
    if (!["Connection", "Proxy-Connection", "Keep-Alive", "Upgrade"].includes(name))
      getOrInsert(fields, name === "Host" ? ":authority" : name, () => []).push(asBytes(value));
  const stream = session.request(
    Object.fromEntries([...fields].map(([name, values]) => [name, values.length === 1 ? values[0] : values])),
    { signal },
  );
  return new Promise((resolve, reject) => {
    stream.on("error", reject).once("close", () => reject(new Error("unexpected EOF")));
    stream.once("response", (head) => resolve({ code: head[":status"] ?? 0, location: head.location, body: stream }));
  });
}
