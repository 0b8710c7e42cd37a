// The REST front without sockets: requests as clients write them, answers as they would arrive.

import { Registry } from "prom-client";
import type { Authorizer, UserInfo } from "../auth/ports.js";
import { Pipeline, type PipelineOptions } from "../request/pipeline.js";
import { createRequestMetrics } from "../request/request-metrics.js";
import type { Exchange } from "../rest/exchange.js";
import { RESTFront } from "../rest/front.js";
import type { TestAssembly } from "./test-assembly.js";

export interface TestRequest {
  /** Lower-case names. */
  readonly headers?: Readonly<Record<string, string | readonly string[]>>;
  /** Default: loopback. */
  readonly remoteAddress?: string;
  /** Objects are sent as JSON. */
  readonly body?: object | string | Uint8Array;
}

export interface TestAnswer {
  readonly code: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly bytes: Buffer;
  /** Parsed from JSON. */
  readonly document: never;
}

/** A running watch: its lines so far. */
export interface TestWatch {
  readonly events: { readonly type: string; readonly object: { readonly metadata?: Record<string, unknown> } }[];
  stop(): Promise<void>;
}

const allowAll: Authorizer = { authorize: () => ({ decision: "allow", reason: "" }) };
const tester: UserInfo = { username: "tester", groups: ["system:authenticated"] };

export class TestFront {
  readonly pipeline: Pipeline;
  readonly metrics = new Registry();
  readonly #rest: RESTFront;

  /** `stages` replaces parts of the way that requests take. */
  constructor(test: TestAssembly, authorizer: Authorizer = allowAll, user: UserInfo = tester, stages: Partial<PipelineOptions> = {}) {
    this.pipeline = new Pipeline({
      ...test.pipeline.options,
      authenticator: { authenticate: () => ({ outcome: "authenticated", user }) },
      authorizer,
      allowAnonymous: true,
      metrics: createRequestMetrics(this.metrics),
      newAuditID: () => "audit",
      ...stages,
    });
    this.#rest = new RESTFront({ ...test.rest.options, pipeline: this.pipeline });
  }

  async request(method: string, url: string, request: TestRequest = {}): Promise<TestAnswer> {
    const received = new Received();
    const time = new AbortController();
    const exchange = exchangeOf(method, url, request, received, time.signal);
    await this.#rest.serve(Object.assign(exchange, { expire: (reason: Error) => time.abort(reason), isGone: false }));
    const bytes = Buffer.concat(received.chunks);
    const text = bytes.toString("utf8");
    return {
      code: received.code,
      headers: received.headers,
      bytes,
      document: (text.startsWith("{") ? JSON.parse(text) : undefined) as never,
    };
  }

  watch(url: string, request: TestRequest = {}): TestWatch {
    const received = new Received();
    const end = new AbortController();
    const served = this.#rest.serve(exchangeOf("GET", url, request, received, end.signal));
    return {
      get events() {
        const lines = Buffer.concat(received.chunks).toString("utf8").split("\n");
        return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as TestWatch["events"][number]);
      },
      stop: async () => {
        end.abort();
        await served;
      },
    };
  }
}

class Received {
  code = 0;
  readonly headers: Record<string, string> = {};
  readonly chunks: Buffer[] = [];
  hasStarted = false;

  take(chunk: Uint8Array | string): void {
    this.chunks.push(typeof chunk === "string" ? Buffer.from(chunk) : Buffer.from(chunk));
  }
}

function exchangeOf(
  method: string,
  url: string,
  { headers = {}, body, remoteAddress = "127.0.0.1" }: TestRequest,
  received: Received,
  signal: AbortSignal,
): Exchange {
  const [path = "", rawQuery = ""] = url.split("?");
  const isObject = typeof body === "object" && !(body instanceof Uint8Array);
  const bytes = body === undefined ? Buffer.alloc(0) : isObject ? Buffer.from(JSON.stringify(body)) : Buffer.from(body as string);
  const sent: TestRequest["headers"] = { ...(isObject && { "content-type": "application/json" }), ...headers };
  const joined = Object.fromEntries(Object.entries(sent).map(([name, value]) => [name, [value].flat().join(", ")]));
  let beforeAnswer: (code: number) => void = () => {};
  const start = (code: number, extra: Readonly<Record<string, string>>): void => {
    beforeAnswer(code);
    received.code = code;
    received.hasStarted = true;
    Object.assign(received.headers, extra);
  };
  return {
    method,
    path,
    query: new URLSearchParams(rawQuery),
    rawQuery: rawQuery === "" ? "" : `?${rawQuery}`,
    remoteAddress,
    clientCertificate: undefined,
    signal,
    header: (name) => joined[name],
    headers: () => joined,
    headerValues: new Map(Object.entries(sent).map(([name, value]) => [name, [value].flat()])),
    beforeAnswer: (listener) => {
      beforeAnswer = listener;
    },
    readBody: () => Promise.resolve(bytes),
    bodyStream: () => {
      throw new Error("nothing is proxied here");
    },
    setHeader: (name, value) => {
      received.headers[name] = typeof value === "string" ? value : value.join(", ");
    },
    send: (code, extra, content) => {
      start(code, extra);
      for (const chunk of typeof content === "string" || content instanceof Uint8Array ? [content] : content) received.take(chunk);
      return Promise.resolve();
    },
    startStream: (code, extra) => {
      start(code, extra);
      return { write: (chunk) => Promise.resolve(received.take(chunk)), end: () => {}, destroy: () => {} };
    },
    get hasStarted() {
      return received.hasStarted;
    },
  };
}
