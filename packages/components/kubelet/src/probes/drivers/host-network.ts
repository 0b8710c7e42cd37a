// The sockets of probes and hooks.
import { once } from "node:events";
import { type RequestOptions, request as requestHTTP } from "node:http";
import { connect, isIP, type Socket } from "node:net";
import type { Readable } from "node:stream";
import { connect as connectTLS, type TLSSocket } from "node:tls";
import { quote } from "@lenj/apimachinery";
import { getOrInsert, readStart, responseTo, SystemClock } from "@lenj/base";
import { bodyBytesMax, formatHost } from "../http-get.js";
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

/** Go's limit. That of Node.js, 16 KiB, is too small for some pages. */
const maxHeaderSize = 10 << 20;
/** Node.js writes each character of a request's head as one byte. */
const asBytes = (text: string): string => Buffer.from(text).toString("latin1");

interface Response extends Pick<ProbeReply, "code" | "location"> {
  readonly stream: Readable;
}

async function get(request: ProbeRequest): Promise<ProbeReply> {
  const secure = request.protocol === "https:" ? await handshake(request) : undefined;
  const socket = secure ?? connect({ host: request.host, port: request.port });
  // A hook has no timeout, so only this ends its request to a pod that has vanished.
  socket.setKeepAlive(true, 15_000);
  try {
    const { stream, ...head } = await (secure?.alpnProtocol === "h2" ? getHTTP2 : getHTTP1)(request, socket);
    const timeout = "context deadline exceeded (Client.Timeout or context cancellation while reading body)";
    return await readStart(stream, bodyBytesMax - 1).then(
      (body) => ({ ...head, body: body.toString("utf8", 0, bodyBytesMax) }),
      () => ({ ...head, body: "", bodyProblem: request.signal.aborted ? timeout : "unexpected EOF" }),
    );
  } finally {
    socket.destroy();
  }
}

async function getHTTP1({ path, headers, signal }: ProbeRequest, socket: Socket): Promise<Response> {
  const ends = (): string =>
    `${formatHost(socket.localAddress ?? "")}:${socket.localPort}->${formatHost(socket.remoteAddress ?? "")}:${socket.remotePort}`;
  // A socket that was reset has forgotten its addresses.
  let route = socket.connecting ? "" : ends();
  socket.once("connect", () => (route = ends()));
  const options: RequestOptions = { path: asBytes(path), setHost: false, signal, createConnection: () => socket };
  const request = requestHTTP({ ...options, insecureHTTPParser: true, maxHeaderSize });
  // Otherwise Node.js adds one of its own.
  request.removeHeader("Connection");
  for (const [name, value] of headers) request.appendHeader(name, asBytes(value.trim()));
  // Node.js has an event of its own for the status 101.
  request.once("upgrade", (response) => request.emit("response", response));
  const stream = await responseTo(request).catch((error: NodeJS.ErrnoException & { rawPacket?: Buffer }) => {
    if (error.code === "ECONNRESET" && error.syscall === "read") throw new Error(`read tcp ${route}: read: connection reset by peer`);
    if (error.code !== "HPE_INVALID_CONSTANT") throw error;
    throw new Error(`net/http: HTTP/1.x transport connection broken: malformed HTTP ${malformedPart(error.rawPacket?.toString() ?? "")}`);
  });
  return { code: stream.statusCode ?? 0, location: stream.headers.location, stream };
}

/** What Go objects to in the response of a server that speaks another protocol. */
function malformedPart(text: string): string {
  const [first = "", code] = (text.split(/\r?\n/, 1)[0] ?? "").split(/ +/);
  if (code === undefined) return `response ${quote(first)}`;
  return /^\d{3}$/.test(code) ? `version ${quote(first)}` : `status code ${quote(code)}`;
}

async function getHTTP2({ host, port, path, headers, signal }: ProbeRequest, socket: Socket): Promise<Response> {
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
    stream.once("response", (head) => resolve({ code: head[":status"] ?? 0, location: head.location, stream }));
  });
}
