// Applies HTTP faults to a pod's incoming and outgoing HTTP/1 requests. Other protocols, such as TLS and HTTP/2, pass unchanged.
//
// H1. Every matching fault applies, oldest first: abort, then delay, then edits.
// H2. Any failure resets the client's connection; the proxy never invents a response.

import { once } from "node:events";
import { createServer, type IncomingMessage, type OutgoingMessage, request, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { pipeline } from "node:stream/promises";
import { setTimeout } from "node:timers/promises";
import { readWhole } from "@lenj/base";
import { actsOnResponse, type Header, type HTTPFaultParameters } from "@lenj/faults";
import { editMessage, type Message, matchesRequest, matchesResponse, withoutHeaders } from "@lenj/faults/effects/http";
import type { ProxyPorts } from "../redirect-rules.js";
import type { ProxySockets } from "./sockets.js";

/** A larger body that a fault would patch resets the connection. */
const patchedBodyBytesMax = 16 * 2 ** 20;
const maxHeaderSize = 2 ** 20;
const connectionHeaders = ["Connection", "Keep-Alive"];

type Faults = readonly HTTPFaultParameters[];

export async function serveHTTP(sockets: ProxySockets, faults: () => Faults): Promise<ProxyPorts> {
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
    return [await applyFaults(incoming, forRequest), matching.filter(actsOnResponse)];
  };

  const exchange = async (incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> => {
    const { socket: client } = incoming;
    const [sent, pending] = await editRequest(incoming);
    const server = await connect(client);
    // A compressed response could not be patched.
    const dropped = ["Expect", ...(pending.some(({ patchBody }) => patchBody !== undefined) ? ["Accept-Encoding"] : [])];
    const headers = [...withoutHeaders(headersOf(sent), dropped).flat(), "Connection", "close"];
    const forwarded = request({ createConnection: () => server, method: sent.method, path: sent.url, headers, maxHeaderSize });
    // A server may respond and disconnect before it has read the request. Earlier errors reject the wait below.
    forwarded.on("error", () => incoming.resume());
    send(sent, incoming, forwarded);
    const [response] = (await once(forwarded, "response")) as [IncomingMessage];
    response.once("error", () => client.destroy());
    const matching = pending.filter((fault) => matchesResponse(fault, messageOf(response)));
    const received = await applyFaults(response, matching);
    // After the last fault has ended, clients must reconnect to get past the proxy.
    if (faults().length === 0) outgoing.shouldKeepAlive = false;
    outgoing.sendDate = false;
    const isLengthWrong = sent.method === "HEAD" && incoming.method !== "HEAD";
    const framing = ["Transfer-Encoding", ...(isLengthWrong ? ["Content-Length"] : [])];
    send(received, response, outgoing.writeHead(received.code, withoutHeaders(headersOf(received), framing).flat()));
  };

  const upgrade = async (incoming: IncomingMessage, rest: Buffer): Promise<void> => {
    const [{ method, url, headers }] = await editRequest(incoming);
    const head = [`${method} ${url} HTTP/${incoming.httpVersion}`, ...headers.map((header) => header.join(": ")), "", ""].join("\r\n");
    await tunnel(incoming.socket, Buffer.concat([Buffer.from(head, "latin1"), rest]));
  };

  const http = createServer({ keepAliveTimeout: 0, requireHostHeader: false, maxHeaderSize });
  http.on("request", (incoming, outgoing) => orReset(incoming.socket, exchange(incoming, outgoing)));
  for (const event of ["upgrade", "connect"])
    http.on(event, (incoming: IncomingMessage, client: Socket, rest: Buffer) => orReset(client, upgrade(incoming, rest)));

  const serve = (client: Socket, destination: string): void => {
    destinations.set(client, destination);
    client.once("data", (first: Buffer) => {
      client.pause();
      // Clients such as BusyBox wget close their side of the connection after the request.
      client.allowHalfOpen = true;
      if (!/^(?!PRI )[A-Z-]+( |$)/.test(first.toString("latin1", 0, 32))) return orReset(client, tunnel(client, first));
      client.unshift(first);
      http.emit("connection", client);
      client.resume();
    });
  };
  Object.assign(http, { httpAllowHalfOpen: true });
  return { outgoing: await sockets.listen("outgoing", serve), incoming: await sockets.listen("incoming", serve) };
}

function messageOf({ method, url, statusCode, rawHeaders }: IncomingMessage): Message {
  const headers = rawHeaders.flatMap((name, at): Header[] => (at % 2 === 0 ? [[name, rawHeaders[at + 1] ?? ""]] : []));
  return { method: method ?? "", url: url ?? "", code: statusCode ?? 0, headers };
}

async function applyFaults(source: IncomingMessage, faults: Faults): Promise<Message> {
  let message = messageOf(source);
  for (const fault of faults) {
    if (fault.abort) throw new Error("Aborted by a fault");
    if (fault.delayMs !== undefined) await setTimeout(fault.delayMs);
    if (fault.patchBody !== undefined && message.body === undefined) message = { ...message, body: await readBody(source) };
    message = editMessage(message, fault);
  }
  return message;
}

const readBody = (source: AsyncIterable<Buffer>): Promise<Buffer> =>
  readWhole(source, patchedBodyBytesMax, () => new Error("The body is too large to patch"));

function headersOf({ headers, body }: Message): Header[] {
  if (body === undefined) return withoutHeaders(headers, connectionHeaders);
  return [...withoutHeaders(headers, [...connectionHeaders, "Content-Length", "Transfer-Encoding"]), ["Content-Length", `${body.length}`]];
}

function send({ body }: Message, source: IncomingMessage, destination: OutgoingMessage): void {
  destination.flushHeaders();
  if (body === undefined) source.pipe(destination);
  else destination.end(body);
  source.resume();
}
