// One request from its first line to the end of its answer: found a route, changed, forwarded.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { Duplex } from "node:stream";
import type { Logger, Random } from "@lenj/base";
import { type Action, type Backend, changeHeaders, changePath, chooseBackend, type Headers, redirectTarget } from "../core/actions.js";
import { hostnameOf, introduce, isTunnelRequest, passOn } from "../core/message.js";
import type { Route, RouteTable } from "../core/route-table.js";
import { type Answer, type Call, type Forwarder, NoAnswerError } from "./forwarder.js";

export type ClientRequest = IncomingMessage | Http2ServerRequest;
export type ClientResponse = ServerResponse | Http2ServerResponse;

export interface ExchangeOptions {
  readonly forwarder: Forwarder;
  readonly random: Random;
  readonly logger: Logger;
  readonly onAnswer?: (statusCode: number) => void;
}

/** Where a request came in. */
export interface Entrance {
  readonly port: number;
  readonly scheme: "http" | "https";
  readonly routes: RouteTable;
}

interface Found {
  readonly route: Route;
  readonly action: Action;
  readonly backend: Backend | undefined;
  readonly asked: { readonly scheme: string; readonly host: string; readonly path: string; readonly search: string };
}

/** Answers that are no pod's. */
class OwnAnswer extends Error {
  constructor(
    readonly statusCode: number,
    message: string,
    readonly headers: Headers = {},
  ) {
    super(message);
  }
}

export async function answer(
  request: ClientRequest,
  response: ClientResponse,
  entrance: Entrance,
  options: ExchangeOptions,
): Promise<void> {
  const stop = new AbortController();
  response.once("close", () => stop.abort(new Error("the client went away")));
  try {
    const found = find(request, entrance, options.random);
    const { timeoutMs } = found.action;
    const timer =
      timeoutMs === undefined
        ? undefined
        : setTimeout(() => stop.abort(new OwnAnswer(504, "the pod took longer than its route allows")), timeoutMs);
    response.once("close", () => clearTimeout(timer));
    const { message } = await ask(request, found, entrance, options, stop.signal);
    const statusCode = message.statusCode ?? 502;
    options.onAnswer?.(statusCode);
    (response as ServerResponse).writeHead(statusCode, changeHeaders(passOn(message.rawHeaders), responseChanges(found)));
    message.on("error", () => response.destroy());
    message.on("end", () => {
      (response as ServerResponse).addTrailers(message.trailers as Record<string, string>);
      response.end();
    });
    message.pipe(response as ServerResponse, { end: false });
  } catch (error) {
    if (response.destroyed || response.headersSent) return;
    const own = ownAnswerTo(error, options);
    options.onAnswer?.(own.statusCode);
    (response as ServerResponse).writeHead(own.statusCode, { "content-type": "text/plain; charset=utf-8", ...own.headers });
    response.end(`${own.message}\n`);
  }
}

/** For a connection that is to speak another protocol, such as WebSocket's. */
export async function upgrade(
  request: IncomingMessage,
  client: Duplex,
  head: Buffer,
  entrance: Entrance,
  options: ExchangeOptions,
): Promise<void> {
  const stop = new AbortController();
  client.once("close", () => stop.abort(new Error("the client went away")));
  client.on("error", () => client.destroy());
  try {
    const found = find(request, entrance, options.random);
    const { message, upgraded } = await ask(request, found, entrance, options, stop.signal);
    options.onAnswer?.(message.statusCode ?? 502);
    const headers = changeHeaders(passOn(message.rawHeaders), responseChanges(found));
    const protocol = upgraded === undefined ? { connection: "close" } : { connection: "Upgrade", upgrade: message.headers.upgrade ?? "" };
    client.write(formatHead(message.statusCode ?? 502, message.statusMessage ?? "", { ...headers, ...protocol }));
    if (upgraded === undefined) return void message.pipe(client);
    const { socket } = upgraded;
    client.write(upgraded.head);
    socket.write(head);
    socket.on("error", () => client.destroy());
    socket.once("close", () => client.destroy());
    client.once("close", () => socket.destroy());
    socket.pipe(client).pipe(socket);
  } catch (error) {
    const own = ownAnswerTo(error, options);
    options.onAnswer?.(own.statusCode);
    client.end(`${formatHead(own.statusCode, "", { connection: "close", ...own.headers })}${own.message}\n`);
  }
}

function find(request: ClientRequest, { port, scheme, routes }: Entrance, random: Random): Found {
  const host = String(request.headers[":authority"] ?? request.headers.host ?? "");
  const target = request.url ?? "/";
  // Clients of a proxy name the whole address.
  const [path = "/", query] = target.replace(/^https?:\/\/[^/?]*/i, "").split(/\?(.*)/s, 2);
  const search = query === undefined ? "" : `?${query}`;
  const { headers, method = "GET" } = request;
  const route = routes.find({ port, hostname: hostnameOf(host), method, path: path || "/", query: new URLSearchParams(search), headers });
  if (route === undefined) throw new OwnAnswer(404, "no Ingress or route matches this host and path");
  const { action } = route;
  const asked = { scheme, host, path: path || "/", search };
  if (action.redirect !== undefined) {
    const location = redirectTarget(action.redirect, { ...asked, matched: route.path });
    throw new OwnAnswer(action.redirect.statusCode ?? 302, location, { location });
  }
  return { route, action, backend: chooseBackend(action.backends, random.next()), asked };
}

function ask(
  request: ClientRequest,
  { route, action, backend, asked }: Found,
  { port }: Entrance,
  { forwarder }: ExchangeOptions,
  signal: AbortSignal,
): Promise<Answer> {
  if (backend?.target === undefined) throw new OwnAnswer(500, "the rule for this host and path has no Service that it may use");
  const own = introduce(passOn(request.rawHeaders), { address: request.socket.remoteAddress ?? "", ...asked, port });
  const { headers } = request;
  const protocol: Headers = isTunnelRequest(headers) ? { connection: "Upgrade", upgrade: headers.upgrade ?? "" } : {};
  const { hostname } = action.rewrite ?? {};
  const call: Call = {
    method: request.method ?? "GET",
    path: `${changePath(asked.path, route.path, action.rewrite?.path)}${asked.search}`,
    headers: {
      ...changeHeaders(own, [...action.request, ...(backend.changes?.request ?? [])]),
      ...(hostname !== undefined && { host: hostname }),
      ...protocol,
    },
    body: hasBody(request) ? request : undefined,
    signal,
  };
  return forwarder.ask(backend.target, call);
}

const responseChanges = ({ action, backend }: Found): Action["response"] => [...action.response, ...(backend?.changes?.response ?? [])];

function hasBody(request: ClientRequest): boolean {
  if ("stream" in request) return !(request.stream as { endAfterHeaders?: boolean }).endAfterHeaders;
  return request.headers["transfer-encoding"] !== undefined || Number(request.headers["content-length"] ?? 0) > 0;
}

function ownAnswerTo(error: unknown, { logger }: ExchangeOptions): OwnAnswer {
  if (error instanceof OwnAnswer) return error;
  if (error instanceof NoAnswerError) return new OwnAnswer(error.statusCode, error.message);
  logger.error("Request failed", { error });
  return new OwnAnswer(500, "the proxy failed: its log says how");
}

function formatHead(statusCode: number, text: string, headers: Headers): string {
  const lines = Object.entries(headers).flatMap(([name, values]) => [values].flat().map((value) => `${name}: ${value}`));
  return [`HTTP/1.1 ${statusCode} ${text}`, ...lines, "", ""].join("\r\n");
}
