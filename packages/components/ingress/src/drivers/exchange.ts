// One request from its first line to the end of its response.
//
// X1. A client that goes away cancels its request at the backend. A response that breaks off reaches the client as broken.
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Http2ServerRequest, Http2ServerResponse } from "node:http2";
import type { Duplex } from "node:stream";
import type { TLSSocket } from "node:tls";
import { type Logger, type Random, relay } from "@lenj/base";
import { changeHeaders } from "../core/actions.js";
import type { HeaderFilter, Headers } from "../core/backend.js";
import { endpointToken } from "../core/balancing.js";
import { decide, type Forwarding, type Incoming, type OwnResponse } from "../core/decide.js";
import { forHTTP2, grpcStatusOf, introduce, isGRPC, passOn } from "../core/message.js";
import type { Site } from "../core/site.js";
import type { BackendResponse, Call } from "./backend-call.js";
import { type Forwarder, NoResponseError } from "./forwarder.js";
import { Limits } from "./limits.js";
import { isAuthenticated } from "./passwords.js";

export type ClientRequest = IncomingMessage | Http2ServerRequest;
export type ClientResponse = ServerResponse | Http2ServerResponse;

export interface ExchangeOptions {
  readonly forwarder: Forwarder;
  readonly random: Random;
  readonly logger: Logger;
  readonly forwardedPorts?: readonly [number, number];
  readonly onAnswer?: (statusCode: number) => void;
}

/** Where a request came in. */
export interface Entrance {
  readonly port: number;
  readonly scheme: "http" | "https";
  readonly site: Site;
}

class Refusal extends Error {
  constructor(readonly response: OwnResponse) {
    super(response.message);
  }
}

/** Each name and each value is followed by two bytes. */
const headBytesOf = ({ statusMessage, rawHeaders }: BackendResponse): number =>
  rawHeaders.reduce((sum, text) => sum + text.length + 2, `HTTP/1.1 200 ${statusMessage}\r\n\r\n`.length);

class Exchange {
  readonly #stop = new AbortController();
  #changes: readonly HeaderFilter[] = [];
  limits: Limits | undefined;

  constructor(
    readonly request: ClientRequest,
    readonly entrance: Entrance,
    readonly options: ExchangeOptions,
  ) {}

  get signal(): AbortSignal {
    return this.#stop.signal;
  }

  /** X1. */
  readonly end = (): void => {
    this.limits?.stop();
    this.#stop.abort(new Error("the client disconnected"));
  };

  /** The backend's response, with the headers for the client. Rejects if the proxy responds itself: see `ownResponseTo`. */
  async run(upgradeTo?: string): Promise<BackendResponse & { readonly headers: Headers }> {
    const { forwarder, random, forwardedPorts } = this.options;
    const incoming = incomingOf(this.request, this.entrance);
    const { outcome, basicAuth, responseChanges } = decide(incoming, {
      site: this.entrance.site,
      random: () => random.next(),
      forwardedPorts,
      hasEndpoint: (target, token) => forwarder.hasEndpoint(target, token),
    });
    this.#changes = responseChanges;
    if (basicAuth !== undefined && !(await isAuthenticated(basicAuth, this.request.headers.authorization))) {
      const headers = { "www-authenticate": `Basic realm="${basicAuth.realm}"` };
      throw new Refusal({ statusCode: 401, message: "authorization required", headers });
    }
    if (!("backend" in outcome)) throw new Refusal(outcome);
    this.signal.throwIfAborted();
    const { action, backend, token } = outcome;
    const response = await forwarder.send(backend.target, this.#callOf(incoming, outcome, upgradeTo), token);
    const { affinity, headBytesMax = Number.POSITIVE_INFINITY } = action;
    if (!backend.protocol?.startsWith("h2") && headBytesOf(response) > headBytesMax) {
      (response.upgraded?.socket ?? response.body)?.destroy();
      throw new Refusal({ statusCode: 502, message: `the response's headers are larger than proxy-buffer-size (${headBytesMax} bytes)` });
    }
    const pinned = affinity && endpointToken(response.endpoint);
    const cookie =
      affinity && pinned !== token ? [{ name: "set-cookie", value: `${affinity.cookie}=${pinned}; ${affinity.attributes}` }] : [];
    return { ...response, headers: changeHeaders(passOn(response.rawHeaders), [...responseChanges, { add: cookie }]) };
  }

  ownResponseTo(error: unknown): Required<OwnResponse> {
    this.limits?.stop();
    const known = error instanceof Refusal ? error.response : error instanceof NoResponseError ? error : undefined;
    if (known === undefined) this.options.logger.error("Request failed", { error });
    const { statusCode, message, headers = {} }: OwnResponse = known ?? { statusCode: 500, message: "internal error: see the proxy's log" };
    this.options.onAnswer?.(statusCode);
    const type = message !== "" && { "content-type": "text/plain; charset=utf-8" };
    return { statusCode, message, headers: changeHeaders({ ...type, ...headers }, this.#changes) };
  }

  #callOf(
    { clientAddress, host, scheme, port, method }: Incoming,
    { action, backend, path }: Forwarding,
    upgradeTo: string | undefined,
  ): Call {
    const { request, signal } = this;
    this.limits = new Limits(action, (response) => this.#stop.abort(new Refusal(response)));
    const own = introduce(passOn(request.rawHeaders), { address: clientAddress, host, scheme, port });
    const { hostname } = action.rewrite ?? {};
    const { protocol = "http" } = backend;
    return {
      method,
      path,
      signal,
      connectMs: action.timeouts?.connectMs,
      // Only HTTP/1.1 has upgrades.
      protocol: upgradeTo === undefined ? protocol : protocol === "h2" || protocol === "https" ? "https" : "http",
      headers: {
        ...changeHeaders(own, [...action.request, ...(backend.changes?.request ?? [])]),
        ...(hostname !== undefined && { host: hostname }),
        ...(upgradeTo !== undefined && { connection: "Upgrade", upgrade: upgradeTo }),
      },
      body: hasBody(request) ? this.limits.watchRequest(request) : undefined,
    };
  }
}

export async function answer(request: ClientRequest, client: ClientResponse, entrance: Entrance, options: ExchangeOptions): Promise<void> {
  const exchange = new Exchange(request, entrance, options);
  // The two classes have the same methods for what is done here, but no common type.
  const response = client as ServerResponse;
  const setHead = (statusCode: number, headers: Headers): void => {
    response.statusCode = statusCode;
    for (const [name, value] of Object.entries("stream" in client ? forHTTP2(headers) : headers)) response.setHeader(name, value);
  };
  // The rest of the request body has to be read before the connection can carry the next request.
  const discardBody = (): void => void request.unpipe().resume();
  let isClosed = false;
  response.once("close", () => {
    isClosed = true;
    exchange.end();
    discardBody();
  });
  try {
    const { statusCode, headers, body, rawTrailers, upgraded } = await exchange.run();
    upgraded?.socket.destroy();
    if (statusCode < 200) throw new NoResponseError(502, `the backend responded with status ${statusCode}`);
    options.onAnswer?.(statusCode);
    setHead(statusCode, headers);
    // In HTTP/2 this ends the stream with the headers, which is how gRPC reports an early error.
    if (body === undefined) return void response.end();
    // Here and not at the first write, where an invalid header would throw outside this function.
    response.writeHead(statusCode);
    // A streaming client may wait for the headers before it sends anything.
    if (headers["content-length"] === undefined) response.flushHeaders();
    body.on("error", (error) => response.destroy(error));
    body.on("end", () => {
      exchange.limits?.stop();
      try {
        response.addTrailers(forHTTP2(passOn(rawTrailers())));
        response.end();
      } catch (error) {
        response.destroy(error as Error);
      }
    });
    body.pipe(response, { end: false });
    exchange.limits?.watchResponse(body);
  } catch (error) {
    if (isClosed) return;
    if (response.headersSent) return void response.destroy(error as Error);
    discardBody();
    for (const name of response.getHeaderNames()) response.removeHeader(name);
    const { statusCode, message, headers } = exchange.ownResponseTo(error);
    const grpc = isGRPC(request.headers["content-type"]) ? grpcStatusOf(statusCode, message) : undefined;
    try {
      setHead(grpc === undefined ? statusCode : 200, grpc ?? headers);
      if (grpc !== undefined || message === "") response.end();
      else response.end(`${message}\n`);
    } catch (cause) {
      // A route sets a header value that HTTP does not allow.
      options.logger.error("Cannot respond", { error: cause });
      response.destroy(cause as Error);
    }
  }
}

/** For a connection that is to speak another protocol, such as WebSocket. */
export async function upgrade(
  request: IncomingMessage,
  client: Duplex,
  head: Buffer,
  entrance: Entrance,
  options: ExchangeOptions,
): Promise<void> {
  const exchange = new Exchange(request, entrance, options);
  client.once("close", exchange.end);
  client.on("error", () => client.destroy());
  try {
    const { statusCode, statusMessage, headers, body, upgraded } = await exchange.run(request.headers.upgrade);
    options.onAnswer?.(statusCode);
    const protocol = upgraded === undefined ? { connection: "close" } : { connection: "Upgrade", upgrade: upgraded.protocol };
    client.write(formatHead(statusCode, statusMessage, { ...headers, ...protocol }), "latin1");
    exchange.signal.addEventListener("abort", () => client.destroy());
    if (upgraded === undefined) return void body?.on("error", () => client.destroy()).pipe(client.resume());
    const { socket } = upgraded;
    client.write(upgraded.head);
    socket.write(head);
    void relay(client, socket);
    exchange.limits?.endTotal();
    for (const side of [socket, client]) exchange.limits?.watchResponse(side);
  } catch (error) {
    if (client.destroyed) return;
    const { statusCode, message, headers } = exchange.ownResponseTo(error);
    client.resume().end(`${formatHead(statusCode, "", { ...headers, connection: "close" })}${message}\n`);
  }
}

function incomingOf({ headers, method = "GET", url = "/", socket }: ClientRequest, { port, scheme }: Entrance): Incoming {
  const serverName = scheme === "https" ? String((socket as TLSSocket).servername || "").toLowerCase() : "";
  const host = String(headers[":authority"] ?? headers.host ?? "");
  return { port, scheme, serverName, host, method, headers, target: url, clientAddress: socket.remoteAddress ?? "" };
}

function hasBody(request: ClientRequest): boolean {
  if ("stream" in request) return !request.stream.endAfterHeaders;
  return request.headers["transfer-encoding"] !== undefined || Number(request.headers["content-length"] ?? 0) > 0;
}

function formatHead(statusCode: number, text: string, headers: Headers): string {
  const lines = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((value) => `${name}: ${value}`.replace(/[\r\n]/g, " ")),
  );
  return [`HTTP/1.1 ${statusCode} ${text}`, ...lines, "", ""].join("\r\n");
}
