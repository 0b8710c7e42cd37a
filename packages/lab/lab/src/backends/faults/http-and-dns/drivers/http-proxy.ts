// Applies HTTP faults to a pod's incoming and outgoing HTTP/1 requests, and hands cleartext HTTP/2 on. Other protocols, such as TLS, pass unchanged.
//
// H1. Any failure resets the client's connection; the proxy never invents a response.
// H2. A client that stays silent is connected to the server anyway, which may be down, close the connection, or speak first.

import { once } from "node:events";
import { createServer, type IncomingMessage, METHODS, type OutgoingMessage, request, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout } from "node:timers/promises";
import { actsOnResponse, type Header } from "@lenj/faults";
import { type Message, matchesRequest, matchesResponse, withoutHeaders } from "@lenj/faults/effects/http";
import type { ProxyPorts } from "../redirect-rules.js";
import { serveHTTP2 } from "./http2-proxy.js";
import { applyFaults, type Faults, headersToDrop } from "./message-faults.js";
import type { ProxySockets, Serve } from "./sockets.js";

/** What is valid is for the real client and server to decide. */
const parsing = { maxHeaderSize: 2 ** 20, insecureHTTPParser: true };
const silenceMsMax = 200;
const connectionHeaders = ["Connection", "Keep-Alive"];

export interface HTTPProxy extends ProxyPorts {
  readonly incoming: number;
  readonly serve: Serve;
}

export async function serveHTTP(
  sockets: ProxySockets,
  faults: () => Faults,
  hasEnded = (): boolean => faults().length === 0,
): Promise<HTTPProxy> {
  const destinations = new WeakMap<Socket, string>();
  const connect = (client: Socket): Promise<Socket> => sockets.connect(client, destinations.get(client) ?? "");
  const orReset = (client: Socket, work: Promise<unknown>): void => void work.catch(() => client.destroyed || client.resetAndDestroy());

  const tunnel = async (client: Socket, first: Buffer): Promise<void> => {
    const server = await connect(client);
    server.write(first);
    await Promise.all([pipeline(client, server), pipeline(server, client)]);
  };

  const editRequest = async (incoming: IncomingMessage): Promise<[Message, Faults]> => {
    const message = messageOf(incoming);
    const matching = faults().filter((fault) => matchesRequest(fault, message));
    const forRequest = matching.filter((fault) => !actsOnResponse(fault));
    return [await applyFaults(message, incoming, forRequest), matching.filter(actsOnResponse)];
  };

  const exchange = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { socket: client } = incoming;
    const [sent, pending] = await editRequest(incoming);
    const server = await connect(client);
    const dropped = ["Expect", ...headersToDrop(pending)];
    const headers = [...withoutHeaders(headersOf(sent), dropped).flat(), "Connection", "close"];
    const forwarded = request({ createConnection: () => server, method: sent.method, path: sent.url, headers, ...parsing });
    // A server may respond and disconnect before it has read the request. Earlier errors reject the wait below.
    forwarded.on("error", () => incoming.resume());
    forwarded.on("information", (interim) => {
      // Node.js has sent 100 Continue itself.
      if (interim.statusCode > 100 && incoming.httpVersion !== "1.0")
        outgoing.socket?.write(headOf(`HTTP/1.1 ${interim.statusCode} ${interim.statusMessage}`, pairsOf(interim.rawHeaders)));
    });
    send(sent, incoming, forwarded);
    const [response] = (await once(forwarded, "response")) as [IncomingMessage];
    response.once("error", () => client.destroy());
    const matching = pending.filter((fault) => matchesResponse(fault, messageOf(response)));
    const { body, ...head } = await applyFaults(messageOf(response), response, matching);
    const received = incoming.method === "HEAD" && !body?.length ? head : { ...head, ...(body && { body }) };
    // After the last fault has ended, clients must reconnect to get past the proxy.
    if (hasEnded()) outgoing.shouldKeepAlive = false;
    outgoing.sendDate = false;
    if (received.code === response.statusCode) outgoing.statusMessage = response.statusMessage ?? "";
    const isLengthWrong = sent.method === "HEAD" && incoming.method !== "HEAD";
    const framing = ["Transfer-Encoding", ...(isLengthWrong ? ["Content-Length"] : [])];
    send(received, response, outgoing.writeHead(received.code, withoutHeaders(headersOf(received), framing).flat()));
  };

  const upgrade = async (incoming: IncomingMessage, rest: Buffer): Promise<void> => {
    const { socket: client } = incoming;
    const bytesOf = ({ method, url }: Message, headers: readonly Header[]): Buffer =>
      Buffer.concat([headOf(`${method} ${url} HTTP/${incoming.httpVersion}`, headers), rest]);
    // Java's client offers this with every request. Declining it keeps the responses visible.
    if (incoming.headers.upgrade === "h2c") {
      const message = messageOf(incoming);
      client.unshift(bytesOf(message, withoutHeaders(message.headers, ["Upgrade", "HTTP2-Settings", "Connection"])));
      http.emit("connection", client);
      return;
    }
    const [sent] = await editRequest(incoming);
    await tunnel(client, bytesOf(sent, sent.headers));
  };

  const http = createServer({ keepAliveTimeout: 0, requireHostHeader: false, ...parsing });
  http.on("request", (incoming, outgoing) => orReset(incoming.socket, exchange(incoming, outgoing)));
  for (const event of ["upgrade", "connect"])
    http.on(event, (incoming: IncomingMessage, client: Socket, rest: Buffer) => orReset(client, upgrade(incoming, rest)));
  http.on("clientError", ({ rawPacket }: Error & { rawPacket?: Buffer }, client: Socket) => {
    if (!isUnusualRequest(rawPacket ?? Buffer.alloc(0))) return void client.destroy();
    // This takes the connection away from Node.js's parser.
    client.removeAllListeners("data").removeAllListeners("end").on("data", Boolean).off("data", Boolean).pause();
    orReset(client, tunnel(client, rawPacket as Buffer));
  });

  /** H2. Ends when the client speaks, or with the connection. */
  const standIn = async (client: Socket, spoken: AbortSignal, onGreeting: () => void): Promise<void> => {
    if (!(await setTimeout(silenceMsMax, true, { signal: spoken }).catch(() => false)) || client.destroyed) return;
    const server = await connect(client);
    await once(server, "readable", { signal: spoken }).catch(() => {});
    if (spoken.aborted) return void server.destroy();
    onGreeting();
    await Promise.all([pipeline(client, server), pipeline(server, client)]);
  };

  const serve: Serve = (client, destination) => {
    destinations.set(client, destination);
    const spoken = new AbortController();
    const onFirst = (first: Buffer): void => {
      spoken.abort();
      client.pause();
      // Clients such as BusyBox wget close their side of the connection after the request.
      client.allowHalfOpen = true;
      const start = first.toString("latin1", 0, 32);
      if (!isParsable(first)) return orReset(client, tunnel(client, first));
      client.unshift(first);
      if (start.startsWith("PRI "))
        return orReset(
          client,
          connect(client).then((server) => serveHTTP2(client, server, faults, hasEnded)),
        );
      http.emit("connection", client);
      client.resume();
    };
    client.once("data", onFirst);
    orReset(
      client,
      standIn(client, spoken.signal, () => client.off("data", onFirst)),
    );
  };
  Object.assign(http, { httpAllowHalfOpen: true });
  return { outgoing: await sockets.listen("outgoing", serve), incoming: await sockets.listen("incoming", serve), serve };
}

/** Node.js refuses other methods, and a target that is not ASCII. The server may not. */
function isParsable(first: Buffer): boolean {
  const [, method = "", end] = /^([A-Z-]+)(?: [!-~]*( |$)|$)/.exec(first.toString("latin1")) ?? [];
  return method !== "" && (end === undefined || method === "PRI" || METHODS.includes(method));
}

const isUnusualRequest = (bytes: Buffer): boolean => /^[A-Z-]+ \S+ HTTP\/1\./.test(bytes.toString("latin1")) && !isParsable(bytes);

const pairsOf = (raw: readonly string[]): Header[] =>
  raw.flatMap((name, at): Header[] => (at % 2 === 0 ? [[name, raw[at + 1] ?? ""]] : []));

const headOf = (line: string, headers: readonly Header[]): Buffer =>
  Buffer.from([line, ...headers.map((header) => header.join(": ")), "", ""].join("\r\n"), "latin1");

function messageOf({ method, url, statusCode, rawHeaders }: IncomingMessage): Message {
  return { method: method ?? "", url: url ?? "", code: statusCode ?? 0, headers: pairsOf(rawHeaders) };
}

/** Content-Length comes last, because Node.js re-encodes a Content-Disposition that follows it. */
function headersOf({ headers, body }: Message): Header[] {
  const others = withoutHeaders(headers, [...connectionHeaders, "Content-Length"]);
  if (body === undefined) return [...others, ...headers.filter(([name]) => name.toLowerCase() === "content-length")];
  return [...withoutHeaders(others, ["Transfer-Encoding", "Trailer"]), ["Content-Length", `${body.length}`]];
}

function send({ body }: Message, source: IncomingMessage, destination: OutgoingMessage): void {
  // Sends the head. flushHeaders would encode its bytes as UTF-8 once more.
  destination.write("", "latin1");
  const end = (): void => {
    destination.addTrailers(pairsOf(source.rawTrailers) as [string, string][]);
    destination.end();
  };
  if (body !== undefined) destination.end(body);
  else if (source.readableEnded) end();
  else source.once("end", end).pipe(destination, { end: false });
  source.resume();
}
