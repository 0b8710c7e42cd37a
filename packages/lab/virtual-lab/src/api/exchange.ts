// One HTTP request to an API server's REST front, without a socket. The response is a sequence of frames.

import { newRequestEntityTooLarge } from "@lenj/apimachinery";
import type { APIServer } from "@lenj/apiserver/assembly";
import type { InProcessUser } from "@lenj/apiserver/in-process-client";
import { BoundedQueue } from "@lenj/base";
import { allocBytes, concatBytes, decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import { unavailableError } from "@lenj/client";
import type { ExecRequest, RawRequest, RawResponse } from "@lenj/client/raw/transport";
import { addressPlan } from "@lenj/lab";

export type Exchange = Parameters<APIServer["rest"]["serve"]>[0];
type Headers = RawResponse["headers"];

/** The head comes first. Text is the body or, after status 101, standard output. */
export type Frame = Omit<RawResponse, "body"> | string | { readonly stderr: string } | { readonly exitCode: number };
export type FramedRequest = RawRequest & { readonly exec?: ExecRequest };

export const administrator = { name: "kubernetes-admin", groups: ["system:masters"] } as const satisfies InProcessUser;

/** A response whose reader is further behind is cut off. */
const unreadFramesMax = 10_000;

export async function* serveREST(server: APIServer, request: FramedRequest, signal: AbortSignal | undefined): AsyncGenerator<Frame, void> {
  signal?.throwIfAborted();
  const hangUp = new AbortController();
  const exchange = new FramedExchange(request, hangUp.signal);
  const onAbort = (): void => {
    exchange.frames.fail(signal?.reason);
    hangUp.abort(new Error("the client closed the connection"));
  };
  signal?.addEventListener("abort", onAbort);
  // The server keeps that document compressed, and compression takes real time.
  if (exchange.path === "/openapi/v2")
    await exchange.send(501, { "content-type": "text/plain" }, "A virtual lab serves only /openapi/v3\n");
  else
    server.rest.serve(exchange).then(
      () => exchange.abort(),
      () => exchange.abort(),
    );
  try {
    yield* exchange.frames;
  } finally {
    signal?.removeEventListener("abort", onAbort);
    onAbort();
  }
}

export class FramedExchange implements Exchange {
  readonly frames = new BoundedQueue<Frame>(unreadFramesMax);
  readonly method: string;
  readonly path: string;
  readonly rawQuery: string;
  readonly query: URLSearchParams;
  readonly headerValues: Map<string, readonly string[]>;
  readonly remoteAddress = addressPlan.address;
  readonly clientCertificate = { verified: true, commonName: administrator.name, organizations: administrator.groups, raw: allocBytes(0) };
  hasStarted = false;
  readonly #responseHeaders: Record<string, string> = {};
  #beforeAnswer = (_code: number): void => {};

  constructor(
    readonly request: FramedRequest,
    readonly signal: AbortSignal,
  ) {
    this.method = request.method;
    this.path = request.path.split("?")[0] as string;
    this.rawQuery = request.path.slice(this.path.length);
    this.query = new URLSearchParams(this.rawQuery);
    this.headerValues = new Map(Object.entries(request.headers ?? {}).map(([name, value]) => [name, [value].flat()]));
    this.headerValues.delete("accept-encoding");
    // Frames are text, so a client that prefers protobuf gets JSON.
    const accept = this.header("accept");
    if (accept !== undefined) this.headerValues.set("accept", [accept.replaceAll("vnd.kubernetes.protobuf", "json")]);
  }

  /** There is no socket to take over. The server only passes this on to its relay (node-relay.ts). */
  get upgrade(): Exchange["upgrade"] {
    return this.request.exec && (this as unknown as Exchange["upgrade"]);
  }

  header(name: string): string | undefined {
    return this.headerValues.get(name)?.join(", ");
  }

  headers(): Headers {
    return Object.fromEntries([...this.headerValues].map(([name, values]) => [name, values.join(", ")]));
  }

  async readBody(limitBytes: number): ReturnType<Exchange["readBody"]> {
    const body = encodeUTF8(this.request.body ?? "");
    if (body.length > limitBytes) throw newRequestEntityTooLarge(`limit is ${limitBytes}`);
    return body;
  }

  bodyStream(): never {
    throw new Error("A virtual lab does not stream request bodies");
  }

  beforeAnswer(listener: (code: number) => void): void {
    this.#beforeAnswer = listener;
  }

  setHeader(name: string, value: string | readonly string[]): void {
    this.#responseHeaders[name.toLowerCase()] = [value].flat().join(", ");
  }

  async send(code: number, headers: Headers, body: Parameters<Exchange["send"]>[2]): Promise<void> {
    this.startStream(code, headers);
    this.frames.offer(typeof body === "string" ? body : decodeUTF8(concatBytes([body].flat())));
    this.frames.close();
  }

  startStream(status: number, headers: Headers): ReturnType<Exchange["startStream"]> {
    this.#beforeAnswer(status);
    this.hasStarted = true;
    for (const [name, value] of Object.entries(headers)) this.setHeader(name, value);
    this.frames.offer({ status, headers: this.#responseHeaders });
    const decoder = new TextDecoder();
    return {
      write: async (chunk) => {
        if (this.frames.offer(decoder.decode(chunk, { stream: true }))) return;
        this.abort();
        throw new Error("the client closed the connection");
      },
      end: () => this.frames.close(),
      destroy: () => this.abort(),
    };
  }

  /** Does nothing to a complete response. */
  abort(): void {
    this.frames.fail(unavailableError("unexpected EOF"));
  }
}
