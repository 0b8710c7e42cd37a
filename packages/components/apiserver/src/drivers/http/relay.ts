// Passes one request on to another server and its answer back: plain requests, and connections that are upgraded to another protocol.
//
// Owns:  the connection to the other server for as long as the request lasts.
// P1. An upgraded connection is relayed as bytes both ways: WebSocket, SPDY and SPDY in WebSocket look the same from here.
// P2. When either side ends, the other ends; nothing is kept.
// Source: k8s.io/apimachinery pkg/util/proxy/upgradeaware.go.

import { type ClientRequest, Agent as HTTPAgent, request as httpRequest, type IncomingMessage, type RequestOptions } from "node:http";
import { Agent as HTTPSAgent, request as httpsRequest } from "node:https";
import type { Readable } from "node:stream";
import { newServiceUnavailable } from "@lenj/apimachinery";
import { defined, readStart } from "@lenj/base";
import { relayUpgrade as relayConnection } from "@lenj/streaming";
import { isReadablePage, withRewrittenLinks } from "../../proxy/page-links.js";
import { rewriteLink } from "../../proxy/proxied-path.js";
import { forwardedHeaders, hopHeaders, type Relay, type RelayOptions, type RelayTarget } from "../../proxy/relay.js";
import type { Exchange, UpgradeRequest } from "../../rest/exchange.js";
import { resolveHost } from "../outbound/resolve-host.js";
import { checkAlternativeNames, describeConnectionError } from "../outbound/server-identity.js";
import { type Tunnel, through } from "../outbound/tunnel.js";

type Route = RelayTarget & { readonly tunnel: Tunnel | undefined };

export const socketRelay = (tunnel?: Tunnel): Relay => ({
  request: (exchange, target, options) => relayRequest(exchange, { ...target, tunnel }, options),
  upgrade: (client, target, headers) => relayUpgrade(client, { ...target, tunnel }, headers),
  get: (target, options) => ask({ ...target, tunnel }, options),
  resolveHost,
});

/** A request whose answer is passed on as it comes, each piece at once. */
async function relayRequest(exchange: Exchange, target: Route, options: RelayOptions): Promise<void> {
  const { signal, refusal, pagePrefix } = options;
  const sent = { ...forwardedHeaders(exchange.headers(), exchange.remoteAddress, options.dropped), ...options.headers };
  const ownHost = exchange.header("host") ?? exchange.header(":authority");
  if (pagePrefix !== undefined) {
    sent["x-forwarded-uri"] = `${pagePrefix}${target.path.replace(/\?.*$/s, "")}`;
    // Servers that name themselves in links do it as the client knows them.
    if (ownHost !== undefined) sent["host"] = ownHost;
  }
  const request = open(target, { method: exchange.method, headers: sent, signal });
  exchange.bodyStream().pipe(request);
  const response = await answered(request, target, options.unreachable);
  if (options.refusesRedirects === true && response.headers.location && String(response.statusCode).startsWith("3")) {
    request.destroy();
    return exchange.send(502, {}, "the backend attempted to redirect this request, which is not permitted");
  }
  if (refusal !== undefined && (response.statusCode ?? 500) >= 400) throw refusal(response.statusCode ?? 500, await readText(response));
  const headers: Record<string, string> = {};
  for (const [name, value] of Object.entries(response.headers)) {
    if (value === undefined || hopHeaders.has(name)) continue;
    // What pages elsewhere may do with this server's answers is for this server to say.
    if (pagePrefix !== undefined && name.startsWith("access-control-")) continue;
    headers[name] = Array.isArray(value) ? value.join(", ") : value;
  }
  let body: Readable = response;
  if (pagePrefix !== undefined) {
    const page = { prefix: pagePrefix, hosts: [`${target.host}:${target.port}`, target.host, ...(ownHost === undefined ? [] : [ownHost])] };
    if (headers["location"] !== undefined) headers["location"] = rewriteLink(headers["location"], page);
    if (exchange.method !== "HEAD" && isReadablePage(response)) {
      delete headers["content-length"];
      body = withRewrittenLinks(response, (link) => rewriteLink(link, page));
    }
  }
  const stream = exchange.startStream(response.statusCode ?? 502, headers);
  try {
    for await (const chunk of body as AsyncIterable<Buffer | string>)
      await stream.write(typeof chunk === "string" ? Buffer.from(chunk) : chunk);
    stream.end();
  } catch (error) {
    request.destroy();
    if (signal.aborted) throw error;
    stream.destroy();
    throw newServiceUnavailable(`the response from ${target.host}:${target.port} was interrupted: ${(error as Error).message}`);
  }
}

/** A question of this server's own; the answer's body is at most a few megabytes. */
async function ask(
  target: Route,
  options: { readonly headers: Record<string, string | string[]>; readonly signal: AbortSignal },
): Promise<{ readonly code: number; readonly text: string }> {
  const request = open(target, { method: "GET", ...options });
  request.end();
  const response = await answered(request, target);
  return { code: response.statusCode ?? 500, text: await readText(response, askedBytesMax) };
}

const askedBytesMax = 16 * 1024 * 1024;

/** Relays an upgrade. Resolves when both sides ended. Rejects with StatusError while the client can still be told. */
async function relayUpgrade(client: UpgradeRequest, target: Route, headers: Record<string, string | string[]>): Promise<void> {
  const request = open(target, {
    method: client.request.method ?? "GET",
    headers: { ...headers, connection: "Upgrade", upgrade: client.request.headers.upgrade ?? "" },
  });
  const onAnswer = (response: IncomingMessage): void => client.announce(response.statusCode ?? 502);
  request.once("upgrade", onAnswer).once("response", onAnswer);
  try {
    await relayConnection(client, request);
  } catch (error) {
    throw unavailable(target, describeConnectionError(error as Error));
  }
}

/** Error texts are short; more is cut off. */
const refusalBytesMax = 64 * 1024;

async function readText(response: IncomingMessage, bytesMax = refusalBytesMax): Promise<string> {
  return (await readStart(response, bytesMax)).toString("utf8").slice(0, bytesMax);
}

function open(target: Route, options: { method: string; headers: Record<string, string | string[]>; signal?: AbortSignal }): ClientRequest {
  const { tls } = target;
  const common: RequestOptions = {
    host: target.host,
    port: target.port,
    path: target.path,
    method: options.method,
    headers: options.headers,
    ...(options.signal !== undefined && { signal: options.signal }),
    agent: through(target.tunnel, target.scheme === "http" ? new HTTPAgent() : new HTTPSAgent()),
  };
  const request =
    target.scheme === "http"
      ? httpRequest(common)
      : httpsRequest({
          ...common,
          rejectUnauthorized: tls?.isVerified === true,
          ...(tls?.isVerified === true && { checkServerIdentity: checkAlternativeNames }),
          ...defined({ ca: tls?.ca, servername: tls?.servername }),
          ...(tls?.cert !== undefined && tls.key !== undefined && { cert: tls.cert, key: tls.key }),
        });
  request.on("error", () => {
    // Reported to whoever awaits the answer.
  });
  const onConnect = (): void => clearTimeout(timer);
  const timer = setTimeout(
    () => request.destroy(new Error(`dial tcp ${target.host}:${target.port}: i/o timeout`)),
    target.connectTimeoutMs,
  );
  request.once("socket", (socket) => socket.once(target.scheme === "http" ? "connect" : "secureConnect", onConnect));
  request.once("close", onConnect);
  return request;
}

function answered(request: ClientRequest, target: RelayTarget, unreachable = unavailable): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    request.once("response", resolve);
    request.once("error", (error: Error) => reject(unreachable(target, describeConnectionError(error))));
  });
}

const unavailable = (_target: RelayTarget, why: string): Error => newServiceUnavailable(`error trying to reach service: ${why}`);
