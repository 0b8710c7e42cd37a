// What the exchanges of HTTP/1.1, HTTP/2 and upgrades have in common: the request.
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import type { Readable } from "node:stream";
import { getOrInsert } from "@lenj/base";
import type { ClientCertificate, RequestHeaders } from "../../auth/ports.js";
import { parseQuery } from "../../core/query.js";
import { certificateOf } from "../client-certificate.js";

export interface RequestHead {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  /** Those of HTTP/2 include pseudo-headers, such as `:authority`. */
  readonly headers: IncomingHttpHeaders;
  /** Names and values in turn. */
  readonly rawHeaders: readonly string[];
}

/** Whoever is at the other end of a connection. */
export interface Peer {
  readonly address: string;
  readonly certificate: ClientCertificate | undefined;
}

export const peerOf = (socket: IncomingMessage["socket"]): Peer => ({
  address: socket.remoteAddress ?? "",
  certificate: certificateOf(socket),
});

export class BaseExchange {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly rawQuery: string;
  readonly remoteAddress: string;
  readonly clientCertificate: ClientCertificate | undefined;
  protected readonly life = new AbortController();
  protected onAnswer: ((code: number) => void) | undefined;
  #headerValues: RequestHeaders | undefined;

  constructor(
    private readonly head: RequestHead,
    protected readonly body: Readable,
    peer: Peer,
  ) {
    const { method = "GET", url = "/" } = head;
    const mark = url.indexOf("?");
    this.method = method;
    this.path = mark < 0 ? url : url.slice(0, mark);
    this.rawQuery = mark < 0 ? "" : url.slice(mark);
    this.query = parseQuery(this.rawQuery);
    this.remoteAddress = peer.address;
    this.clientCertificate = peer.certificate;
  }

  get signal(): AbortSignal {
    return this.life.signal;
  }

  header(name: string): string | undefined {
    const value = this.head.headers[name];
    return Array.isArray(value) ? value.join(", ") : value;
  }

  headers(): Readonly<Record<string, string | string[] | undefined>> {
    return Object.fromEntries(Object.entries(this.head.headers).filter(([name]) => !name.startsWith(":")));
  }

  /** Node.js joins repeated headers, after which a comma in a value could not be told from two values. */
  get headerValues(): RequestHeaders {
    if (this.#headerValues !== undefined) return this.#headerValues;
    const fields = this.head.rawHeaders;
    const values = new Map<string, string[]>();
    for (let at = 0; at + 1 < fields.length; at += 2) {
      const name = (fields[at] as string).toLowerCase();
      if (!name.startsWith(":")) getOrInsert(values, name, () => []).push(fields[at + 1] as string);
    }
    return (this.#headerValues = values);
  }

  bodyStream(): NodeJS.ReadableStream {
    return this.body;
  }

  beforeAnswer(listener: (code: number) => void): void {
    this.onAnswer = listener;
  }
}
