// The HTTPS proxy between one operator process and the api-server. It has the mechanisms of the faults; its hooks decide when they apply.
//
// Owns:  a listener on 127.0.0.1, and the connections on both sides; close() ends them.
// X1. Only a client with this proxy's token is served.
// X2. Resources are requested as JSON, which every client accepts, so that responses and events can be read.
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { type IncomingMessage, STATUS_CODES } from "node:http";
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  createSecureServer,
  type Http2SecureServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type IncomingHttpHeaders,
} from "node:http2";
import { request as httpsRequest } from "node:https";
import type { Duplex, Readable } from "node:stream";
import { createSecureContext, type SecureContext } from "node:tls";
import { parseRequestInfo, type RequestInfo } from "@lenj/apiserver/core";
import { listen, relay } from "@lenj/base";
import type { KubeObject } from "@lenj/client";
import { createAuthority, issueCertificate } from "@lenj/component-base/pki";
import type { WatchEvent } from "../core/trace.js";
import type { Upstream } from "../testbed.js";
import { failureStatus, Watches } from "./watches.js";

export interface Call {
  readonly info: RequestInfo;
  /** With its group: "statefulsets.apps". */
  readonly resource: string;
  readonly query: URLSearchParams;
  readonly body: Buffer;
  readonly isWrite: boolean;
  readonly clientPort: number;
  readonly userAgent: string;
}

/** Drop the connection, respond with an error, or forward the request and decide on its response. Only writes have an `object`. */
export type Decision = "drop" | 429 | 500 | ((code: number, object: KubeObject) => "drop" | "send");

export interface ProxyHooks {
  onCall(call: Call): Promise<Decision>;
  onEvent(event: WatchEvent): void;
}

const address = "127.0.0.1";
let certificates: ReturnType<typeof issueCertificates> | undefined;

async function issueCertificates(): Promise<{ ca: string; cert: string; key: string }> {
  const validity = { validDays: 30, nowMs: Date.now() };
  const authority = await createAuthority({ commonName: "lenj-check", ...validity });
  const subject = { commonName: "kube-apiserver", dnsNames: ["localhost"], ipAddresses: [address] };
  return { ca: authority.cert, ...(await issueCertificate(authority, { ...subject, ...validity, usages: ["server"] })) };
}

function readBody(stream: Readable): Promise<Buffer> {
  const chunks: Buffer[] = [];
  return once(
    stream.on("data", (chunk: Buffer) => chunks.push(chunk)),
    "end",
  ).then(() => Buffer.concat(chunks));
}

/** They belong to one connection, or would keep the proxy from reading the response. */
const ownHeaders = /^(:.*|host|authorization|accept-encoding|connection|keep-alive|te|transfer-encoding)$/;
const endToEnd = (headers: IncomingHttpHeaders): IncomingHttpHeaders =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => !ownHeaders.test(name)));
const reset = (response: Http2ServerResponse): void => void response.destroy(new Error("dropped"));
const rejection = (code: 429 | 500): string =>
  JSON.stringify(
    code === 429
      ? failureStatus(code, "TooManyRequests", "Too many requests, please try again later.")
      : failureStatus(code, "InternalError", "Internal error occurred: etcdserver: leader changed"),
  );

export class FaultProxy {
  readonly watches: Watches;
  /** Requests that wait for the api-server. */
  pending = 0;
  port = 0;
  /** Grows with all traffic. */
  activity = 0;
  /** While it is set, reads of the held resources with resourceVersion=0 are served as of this revision. */
  staleRevision: number | undefined;
  readonly #token = randomUUID();
  readonly #sockets = new Set<Duplex>();
  readonly #secureContext: SecureContext;
  readonly #credentials: { authorization?: string };
  #session: ClientHttp2Session | undefined;
  #server: Http2SecureServer | undefined;

  constructor(
    readonly upstream: Upstream,
    readonly hooks: ProxyHooks,
  ) {
    const { ca, cert, key, token } = upstream;
    this.#secureContext = createSecureContext({ ca, cert, key });
    this.#credentials = token === undefined ? {} : { authorization: `Bearer ${token}` };
    this.watches = new Watches((event) => {
      this.activity++;
      hooks.onEvent(event);
    });
  }

  /** Returns a kubeconfig. */
  async start(namespace: string): Promise<string> {
    const { ca, cert, key } = await (certificates ??= issueCertificates());
    const server = createSecureServer({ cert, key, noDelay: true, allowHTTP1: true });
    this.#server = server;
    server.on("request", (request, response) => void this.#serve(request, response).catch(() => reset(response)));
    server.on("upgrade", (request, socket, head) => void this.#tunnel(request, socket, head).catch(() => socket.destroy()));
    server.on("connection", (socket) => this.#own(socket));
    this.port = await listen(server, 0, address);
    const name = "lenj-check";
    const cluster = { server: `https://${address}:${this.port}`, "certificate-authority-data": btoa(ca) };
    return JSON.stringify({
      apiVersion: "v1",
      kind: "Config",
      clusters: [{ name, cluster }],
      users: [{ name, user: { token: this.#token } }],
      contexts: [{ name, context: { cluster: name, user: name, namespace } }],
      "current-context": name,
    });
  }

  close(): void {
    this.#server?.close();
    for (const socket of this.#sockets) socket.destroy();
    this.#session?.destroy();
  }

  #own(socket: Duplex): void {
    this.activity++;
    this.#sockets.add(socket);
    socket.on("error", () => socket.destroy()).on("close", () => this.#sockets.delete(socket));
  }

  #callOf({ method = "GET", url = "/", headers, socket }: IncomingMessage | Http2ServerRequest, body: Buffer): Call {
    if (headers.authorization?.split(" ")[1] !== this.#token) throw new Error("Unauthorized");
    this.activity++;
    const { pathname, searchParams: query } = new URL(`https://${address}${url}`);
    // An exec over WebSocket is a GET, but needs the permission to create.
    const info = parseRequestInfo(headers.upgrade !== undefined && pathname.endsWith("/exec") ? "POST" : method, pathname, query);
    const isWrite = info.isResourceRequest && /^(create|update|patch|delete)/.test(info.verb) && !query.has("dryRun");
    return {
      info,
      resource: [info.resource, info.apiGroup].filter(Boolean).join("."),
      query,
      body,
      isWrite,
      clientPort: socket.remotePort ?? 0,
      userAgent: headers["user-agent"] ?? "",
    };
  }

  async #track<T>(response: Promise<T>): Promise<T> {
    this.pending++;
    try {
      return await response;
    } finally {
      this.pending--;
      this.activity++;
    }
  }

  async #forward(
    request: Http2ServerRequest,
    { info, body }: Call,
    query?: URLSearchParams,
  ): Promise<{ code: number; headers: IncomingHttpHeaders; stream: ClientHttp2Stream }> {
    const sent = endToEnd(request.headers);
    if (info.isResourceRequest && sent.accept) sent.accept = sent.accept.replace(/vnd\.kubernetes\.protobuf|cbor(-seq)?/g, "json");
    const path = query === undefined ? request.url : `${info.path}?${query}`;
    if (this.#session === undefined || this.#session.closed || this.#session.destroyed)
      this.#session = connect(this.upstream.url, { secureContext: this.#secureContext }).on("error", () => {}); // Its streams fail too.
    const stream = this.#session.request(
      { ":method": request.method, ":path": path, ...sent, ...this.#credentials },
      { endStream: body.length === 0 },
    );
    if (body.length > 0) stream.end(body);
    const headers = await this.#track(
      new Promise<IncomingHttpHeaders>((resolve, reject) => stream.on("response", resolve).on("error", reject).on("close", reject)),
    );
    return { code: Number(headers[":status"]), headers: endToEnd(headers), stream };
  }

  async #serve(request: Http2ServerRequest, response: Http2ServerResponse): Promise<void> {
    const call = this.#callOf(request, await readBody(request));
    const decision = await this.hooks.onCall(call);
    if (decision === "drop") return reset(response);
    if (typeof decision === "number") {
      const headers = { "content-type": "application/json", ...(decision === 429 && { "retry-after": "1" }) };
      return void response.writeHead(decision, headers).end(rejection(decision));
    }
    const { query, initialEvents } = await this.#rewind(request, call);
    const { code, headers, stream } = await this.#forward(request, call, query);
    const isWhole =
      call.info.isResourceRequest && call.info.verb !== "watch" && (call.isWrite || !/^(log|proxy)$/.test(call.info.subresource));
    const body = isWhole && headers["content-type"]?.includes("json") ? await this.#track(readBody(stream)) : undefined;
    if (decision(code, JSON.parse((call.isWrite && body?.toString()) || "{}")) === "drop") return reset(response);
    response.writeHead(code, headers);
    if (body !== undefined) response.end(body);
    else if (call.info.verb === "watch" && code === 200) this.watches.relay(call.resource, stream, response, initialEvents);
    else stream.on("error", () => reset(response)).pipe(response.on("close", () => stream.destroy()));
  }

  /** Rewrites a read as an api-server with a stale watch cache would serve it. */
  async #rewind(request: Http2ServerRequest, call: Call): Promise<{ query?: URLSearchParams; initialEvents?: object[] }> {
    const { verb } = call.info;
    const isStale = this.staleRevision !== undefined && this.watches.isHeld(call.resource) && call.query.get("resourceVersion") === "0";
    if (!isStale || (verb !== "list" && verb !== "watch")) return {};
    const resourceVersion = String(this.staleRevision);
    const selectors = Object.fromEntries([...call.query].filter(([name]) => name.endsWith("Selector")));
    const query = new URLSearchParams({ ...selectors, resourceVersion, resourceVersionMatch: "Exact" });
    if (verb === "list") return { query };
    const list = JSON.parse(String(await readBody((await this.#forward(request, call, query)).stream)));
    const type = { apiVersion: list.apiVersion, kind: list.kind.replace(/List$/, "") };
    const initialEvents = (list.items as object[]).map((item) => ({ type: "ADDED", object: { ...type, ...item } as object }));
    const metadata = { resourceVersion, annotations: { "k8s.io/initial-events-end": "true" } };
    if (call.query.get("sendInitialEvents") === "true") initialEvents.push({ type: "BOOKMARK", object: { ...type, metadata } });
    return { query: new URLSearchParams({ ...selectors, resourceVersion, watch: "true" }), initialEvents };
  }

  /** Exec, attach and port-forward. */
  async #tunnel(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    this.#own(socket);
    const call = this.#callOf(request, Buffer.alloc(0));
    const decision = await this.hooks.onCall(call);
    const refuse = (code: number, body: string): void =>
      void socket.end(`HTTP/1.1 ${code} ${STATUS_CODES[code]}\r\ncontent-type: application/json\r\nconnection: close\r\n\r\n${body}`);
    if (decision === "drop") return void socket.destroy();
    if (typeof decision === "number") return refuse(decision, rejection(decision));
    const sent = { ...endToEnd(request.headers), connection: "Upgrade", ...this.#credentials };
    const options = { method: request.method, path: request.url, headers: sent, agent: false, secureContext: this.#secureContext };
    const forwarded = httpsRequest(this.upstream.url, options).end();
    const outcome = await this.#track(Promise.race([once(forwarded, "upgrade"), once(forwarded, "response")]));
    const [{ statusCode: code = 500, headers }, peer, peerHead] = outcome as [IncomingMessage, Duplex?, Buffer?];
    if (peer !== undefined) this.#own(peer);
    if (decision(code, {}) === "drop") return void socket.destroy();
    if (peer === undefined) return refuse(code, String(await readBody(outcome[0])));
    const lines = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    socket.write(`HTTP/1.1 101 Switching Protocols\r\n${lines.join("")}\r\n`);
    socket.write(peerHead ?? "");
    peer.write(head);
    void relay(socket, peer);
    peer.on("data", () => this.activity++);
  }
}
