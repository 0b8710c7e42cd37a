// Calls webhooks over HTTPS. Services are reached at one of their endpoints: this server needs no route to service addresses.
//
// Owns:  the connections, which are kept for the next call.
// W1. Only a URL on loopback is called over HTTP/2: one connection for all calls would load only one of a webhook's replicas.
// Source: k8s.io/apiserver pkg/util/webhook.

import { Agent as HTTPAgent, request as httpRequest } from "node:http";
import { Agent, request as httpsRequest } from "node:https";
import { posix } from "node:path";
import { newGenericServerResponse } from "@lenj/apimachinery";
import { parseExactJSON, stringifyExactJSON } from "@lenj/apimachinery/schema";
import { fetchText, keptConnections } from "@lenj/base";
import type { ClientRequest } from "@lenj/component-base";
import type { ObjectReader } from "../../auth/ports.js";
import { type CallOptions, type WebhookCaller, type WebhookTarget, WebhookTimeout } from "../../core/webhook.js";
import { endpointOfService } from "../../proxy/service-location.js";
import type { Egress } from "../files/open-egress.js";
import { HTTP2Sessions } from "./http2-sessions.js";
import { checkAlternativeNames, describeConnectionError } from "./server-identity.js";
import { through } from "./tunnel.js";

const answerBytesMax = 64 * 1024 * 1024;
const idleConnectionsPerHostMax = 25;

interface Address {
  /** Throws for a Service that leads nowhere, which upstream finds when it connects. */
  readonly locate: () => { readonly host: string; readonly port: number };
  readonly path: string;
  /** Whom the certificate has to name. */
  readonly servername: string;
  /** For messages. */
  readonly url: string;
}

export class WebhookClient implements WebhookCaller {
  readonly #reader: ObjectReader | undefined;
  /** Services are in the cluster's network, and URLs in the control plane's. An endpoint that is given needs no proxy. */
  readonly #agents: Readonly<Record<"service" | "url" | "endpoint", Agent>>;
  readonly #http2: HTTP2Sessions;

  /** Without a reader it finds URLs, but no services. */
  constructor(
    reader?: ObjectReader,
    private readonly egress: Egress = {},
    private readonly onRequest?: (request: ClientRequest) => void,
  ) {
    this.#reader = reader;
    const kept = { ...keptConnections, maxFreeSockets: idleConnectionsPerHostMax, checkServerIdentity: checkAlternativeNames };
    this.#agents = {
      service: through(egress.cluster, new Agent(kept)),
      url: through(egress.controlplane, new Agent(kept)),
      endpoint: new Agent(kept),
    };
    this.#http2 = new HTTP2Sessions(egress.controlplane);
  }

  async call(target: WebhookTarget, body: object | string, options: CallOptions): Promise<unknown> {
    const address = this.#addressOf(target);
    const timeout = AbortSignal.timeout(options.timeoutMs);
    const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
    const ca = Buffer.from(target.caBundle ?? "", "base64")
      .toString("utf8")
      .trim();
    const startMs = performance.now();
    const count = (code: number | undefined): void =>
      this.onRequest?.({ method: "POST", host: new URL(address.url).host, code, seconds: (performance.now() - startMs) / 1_000 });
    let answer: { code: number; text: string };
    try {
      answer = await this.#post(address, typeof body === "string" ? body : stringifyExactJSON(body), {
        signal,
        ca: ca === "" ? undefined : ca,
        target,
        extra: options.headers,
      });
    } catch (error) {
      count(undefined);
      options.signal?.throwIfAborted();
      const what = `Post ${JSON.stringify(address.url)}`;
      if (timeout.aborted) throw new WebhookTimeout(`${what}: context deadline exceeded`, { cause: error });
      throw new Error(`${what}: ${describeConnectionError(error as Error)}`, { cause: error });
    }
    const { code, text } = answer;
    count(code);
    if (code < 200 || code > 299)
      throw newGenericServerResponse({
        code,
        verb: "POST",
        resource: { group: "", resource: "" },
        name: "",
        serverMessage: text.trim(),
        retryAfterSeconds: 0,
        unexpected: true,
      });
    return text.trim() === "" ? undefined : parseExactJSON(text);
  }

  close(): void {
    for (const agent of Object.values(this.#agents)) agent.destroy();
    this.#http2.close();
  }

  #addressOf({ url, service, endpoint }: WebhookTarget): Address {
    if (service !== undefined && this.#reader !== undefined) {
      const { namespace, name, path = "", port = 443 } = service;
      const servername = `${name}.${namespace}.svc`;
      const reader = this.#reader;
      const locate: Address["locate"] = () => endpoint ?? endpointOfService(reader, namespace, name, String(port));
      const wanted = path === "" || path.startsWith("/") ? path || "/" : `/${path}`;
      return { locate, path: wanted, servername, url: `https://${servername}:${port}${wanted}` };
    }
    const parsed = new URL(url ?? "");
    // "https://host//path", as envtest has it, is meant as one path; Go's servers send whoever asks for it elsewhere.
    parsed.pathname = posix.resolve("/", parsed.pathname);
    const host = parsed.hostname.replace(/^\[|\]$/g, "");
    return {
      locate: () => ({ host, port: Number(parsed.port || (parsed.protocol === "http:" ? 80 : 443)) }),
      path: `${parsed.pathname}${parsed.search}`,
      servername: host,
      url: parsed.href,
    };
  }

  async #post(
    address: Address,
    body: string,
    { signal, ca, target, extra }: { signal: AbortSignal; ca: string | undefined; target: WebhookTarget; extra: CallOptions["headers"] },
  ): Promise<{ code: number; text: string }> {
    const { path, servername } = address;
    const { host, port } = address.locate();
    const isPlain = target.allowsHTTP === true && address.url.startsWith("http:");
    const tls = {
      host,
      port,
      // Names of hosts alone are sent along in the handshake; addresses are checked all the same.
      ...(/^[\d.]+$|:/.test(servername) ? {} : { servername }),
      // As for upstream, every certificate of a bundle is trusted as it is: envtest names a webhook's own, not who signed it.
      ...(ca !== undefined && { ca, allowPartialTrustChain: true }),
      ...(target.isInsecure === true && { rejectUnauthorized: false }),
      ...target.clientCertificate,
    };
    const authority = `${servername.includes(":") ? `[${servername}]` : servername}:${port}`;
    const headers = {
      ...extra,
      ...(target.bearerToken !== undefined && !isPlain && { authorization: `Bearer ${target.bearerToken}` }),
      "content-type": "application/json",
      accept: "application/json",
      "content-length": Buffer.byteLength(body),
      "user-agent": "kube-apiserver-admission",
    };
    // W1
    if (!isPlain && /^(localhost|127\.[\d.]+|::1)$/.test(servername)) {
      const head = { ...headers, ":authority": authority, ":path": path };
      const limits = { signal, bytesMax: answerBytesMax };
      const response = await this.#http2.post({ ...tls, checkServerIdentity: checkAlternativeNames }, head, body, limits);
      if (response !== undefined) return response;
    }
    const options = { ...tls, path, signal, method: "POST", headers: { ...headers, host: authority } };
    if (isPlain)
      return fetchText(httpRequest({ ...options, agent: through(this.egress.controlplane, new HTTPAgent()) }), answerBytesMax, body);
    const agent = this.#agents[target.endpoint ? "endpoint" : target.service ? "service" : "url"];
    return fetchText(httpsRequest({ ...options, agent }), answerBytesMax, body);
  }
}
