// Sends upgrade requests to another server, and proxies a client's upgrade request.
import { type ClientRequest, type IncomingMessage, request } from "node:http";
import { request as requestTLS } from "node:https";
import type { Duplex } from "node:stream";
import { readToTheEnd, relaySession } from "./connections.js";
import type { Upgrade } from "./upgrade.js";

export interface SwitchedConnection {
  readonly socket: Duplex;
  readonly head: Buffer;
}

type Headers = Readonly<Record<string, string | string[]>>;

/** A request to a runtime's streaming server; its certificate, if any, is its own affair. Its URL is the secret. */
export function requestUpgrade(url: string, method: string, headers: Headers): ClientRequest {
  const make = url.startsWith("https:") ? requestTLS : request;
  return make(url, { method, agent: false, headers: { ...headers }, rejectUnauthorized: false } as never);
}

/** Rejects if the server cannot be reached or responds without upgrading. */
export function connectSPDY(url: string, protocol: string): Promise<SwitchedConnection> {
  const asked = requestUpgrade(url, "POST", { connection: "Upgrade", upgrade: "SPDY/3.1", "x-stream-protocol-version": protocol });
  return new Promise((resolve, reject) => {
    asked.once("upgrade", (_, socket, head) => {
      socket.on("error", ignoreError);
      readToTheEnd(socket);
      resolve({ socket, head });
    });
    asked.once("response", (response) => {
      response.resume();
      reject(
        new Error(`the container runtime's streaming server responded with ${response.statusCode} ${response.statusMessage ?? ""}`.trim()),
      );
    });
    asked.once("error", reject);
    asked.end();
  });
}

/**
 * Sends `asked` and gives the client whatever comes back: the switch and then the bytes of both sides, or the refusal.
 * Resolves when both connections are closed. Rejects with the request's error while a response can still be sent to the client.
 */
export function relayUpgrade(client: Upgrade, asked: ClientRequest): Promise<void> {
  return new Promise((resolve, reject) => {
    const onClientGone = (): void => void asked.destroy();
    client.socket.once("close", onClientGone);
    client.socket.on("error", ignoreError);
    asked.once("upgrade", (response, socket, head) => {
      client.socket.off("close", onClientGone);
      readToTheEnd(socket);
      client.socket.write(responseHead(response));
      if (head.length > 0) client.socket.write(head);
      if (client.head.length > 0) socket.write(client.head);
      relaySession(client.socket, socket).then(resolve, reject);
    });
    asked.once("response", (response) => {
      relayRefusal(client.socket, response).then(resolve, reject);
    });
    asked.once("error", reject);
    asked.end();
  });
}

function ignoreError(): void {
  // "close" follows.
}

/** The server responded without upgrading; relay its response to the client. */
async function relayRefusal(socket: Duplex, response: IncomingMessage): Promise<void> {
  delete response.headers["transfer-encoding"];
  response.headers.connection = "close";
  socket.write(responseHead(response));
  for await (const chunk of response as AsyncIterable<Buffer>) socket.write(chunk);
  socket.end();
}

function responseHead(response: IncomingMessage): string {
  const lines = [`HTTP/1.1 ${response.statusCode ?? 502} ${response.statusMessage ?? ""}`];
  for (const [name, value] of Object.entries(response.headers))
    for (const one of Array.isArray(value) ? value : [value ?? ""]) lines.push(`${name}: ${one}`);
  return `${lines.join("\r\n")}\r\n\r\n`;
}
