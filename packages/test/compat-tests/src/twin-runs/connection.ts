// Plain HTTPS to one API server. Lenj's own client would retry, default and decode, and so hide what the comparison is about.
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import { attempt } from "@lenj/base";
import type { ClientConfig } from "@lenj/client";
import { parseWarnings } from "../api-differential/servers.js";
import { auditHeadersOf, unauditedID } from "./audit-log.js";
import type { Fields, Request } from "./scenario.js";

export interface APIObject extends Fields {
  readonly apiVersion?: string;
  readonly kind?: string;
  readonly metadata?: {
    readonly name?: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly generation?: number;
    readonly deletionTimestamp?: string;
    readonly continue?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly spec?: Fields;
  readonly status?: Fields;
}

export interface Response {
  /** 0: the server closed the connection, as upstream does when it panics. */
  readonly code: number;
  readonly headers: IncomingMessage["headers"];
  readonly warnings: readonly string[];
  readonly body: APIObject;
}

const responseMsMax = 120_000;

export class Connection {
  readonly #server: string;
  readonly #agent: Agent;

  /** The configuration must have a client certificate. */
  constructor(config: ClientConfig) {
    this.#server = config.server;
    const tls = { ca: config.caData, cert: config.clientCertificateData, key: config.clientKeyData, servername: config.tlsServerName };
    this.#agent = new Agent({ ...tls, keepAlive: true });
  }

  open(message: Request, timeout?: number): Promise<IncomingMessage> {
    const { method, path, body, headers } = message;
    const content = JSON.stringify(body) ?? "";
    const ofBody = content === "" ? {} : { "content-type": "application/json", "content-length": Buffer.byteLength(content) };
    const options = {
      agent: this.#agent,
      method,
      headers: { "user-agent": "twin", ...ofBody, ...auditHeadersOf(message), ...headers },
      timeout,
    };
    return new Promise((resolve, reject) => {
      const sent = request(this.#server + path, options, resolve).on("error", reject);
      sent.on("timeout", () => sent.destroy(new Error(`${method} ${path} timed out.`))).end(content);
    });
  }

  async send(message: Request): Promise<Response> {
    const response = await this.open(message, responseMsMax).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== "ECONNRESET" || message.method === "GET") throw error;
    });
    if (response === undefined) return { code: 0, headers: { "audit-id": unauditedID }, warnings: [], body: {} };
    const content = await textOf(response);
    const warnings = parseWarnings(response.headersDistinct["warning"]?.join(", "));
    const isWatch = response.statusCode === 200 && /[?&]watch=|\/watch\//.test(message.path);
    const body = attempt(() => (isWatch ? parseWatch(content) : (JSON.parse(content) as APIObject))) ?? { text: content };
    return { code: response.statusCode ?? 0, headers: response.headers, warnings, body };
  }

  /** For requests that are not part of the comparison. */
  async expect(message: Request): Promise<APIObject> {
    const { code, body } = await this.send(message);
    if (code < 300) return body;
    throw new Error(`${message.method} ${this.#server}${message.path} failed with ${code}: ${JSON.stringify(body)}`);
  }

  close(): void {
    this.#agent.destroy();
  }
}

/** Much cheaper than `text` of node:stream/consumers, which a long run would call millions of times. */
export function textOf(message: IncomingMessage): Promise<string> {
  return new Promise((resolve, reject) => {
    let text = "";
    message.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
    message.on("end", () => resolve(text)).on("error", reject);
  });
}

/** The periodic bookmarks come at no fixed point. The one that ends the initial events has an annotation. */
function parseWatch(content: string): APIObject {
  const events = content.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as { type: string; object: APIObject }]));
  return {
    events: events.filter(({ type, object }) => type !== "BOOKMARK" || JSON.stringify(object).includes("k8s.io/initial-events-end")),
  };
}
