// What the exchanges of HTTP/1.1, HTTP/2 and upgrades have in common.
import type { IncomingMessage } from "node:http";
import { newRequestEntityTooLarge } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import type { ClientCertificate, RequestHeaders } from "../../auth/ports.js";
import { certificateOf } from "../client-certificate.js";

/** Headers that describe an HTTP/1.1 connection. HTTP/2 forbids them. */
export const connectionHeaders: ReadonlySet<string> = new Set(["connection", "transfer-encoding", "keep-alive", "upgrade"]);

export const tooLarge = (limitBytes: number): Error => newRequestEntityTooLarge(`limit is ${limitBytes}`);

export class BaseExchange {
  readonly path: string;
  readonly query: URLSearchParams;
  readonly rawQuery: string;
  protected readonly life = new AbortController();
  protected onAnswer: ((code: number) => void) | undefined;
  #headerValues: RequestHeaders | undefined;

  /** `fields` are the names and values of the headers, in turn. */
  constructor(
    readonly method: string,
    url: string,
    private readonly fields: readonly string[],
  ) {
    const mark = url.indexOf("?");
    this.path = mark < 0 ? url : url.slice(0, mark);
    this.rawQuery = mark < 0 ? "" : url.slice(mark);
    this.query = new URLSearchParams(this.rawQuery);
  }

  get signal(): AbortSignal {
    return this.life.signal;
  }

  /** Node.js joins repeated headers, after which a comma in a value could not be told from two values. */
  get headerValues(): RequestHeaders {
    if (this.#headerValues !== undefined) return this.#headerValues;
    const { fields } = this;
    const values = new Map<string, string[]>();
    for (let at = 0; at + 1 < fields.length; at += 2)
      getOrInsert(values, (fields[at] as string).toLowerCase(), () => []).push(fields[at + 1] as string);
    return (this.#headerValues = values);
  }

  beforeAnswer(listener: (code: number) => void): void {
    this.onAnswer = listener;
  }
}

/** A request that Node.js has parsed. */
export class NodeExchange extends BaseExchange {
  constructor(protected readonly request: IncomingMessage) {
    super(request.method ?? "GET", request.url ?? "/", request.rawHeaders);
  }

  get remoteAddress(): string {
    return this.request.socket?.remoteAddress ?? "";
  }

  get clientCertificate(): ClientCertificate | undefined {
    return certificateOf(this.request.socket);
  }

  header(name: string): string | undefined {
    const value = this.request.headers[name];
    return Array.isArray(value) ? value.join(", ") : value;
  }

  headers(): Readonly<Record<string, string | string[] | undefined>> {
    return this.request.headers;
  }

  bodyStream(): NodeJS.ReadableStream {
    return this.request;
  }
}
