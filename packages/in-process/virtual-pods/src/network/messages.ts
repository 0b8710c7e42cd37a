// What clients and servers exchange. Bodies are text, and header names are in lower case.
import type { DNSRecord } from "@lenj/dns/core";

export interface HTTPRequest {
  readonly method: string;
  /** The path with its query. */
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
  /** The client's address as the server sees it. */
  readonly from: string;
}

export interface HTTPResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

/** A rejection resets the connection. */
export type Handler = (request: HTTPRequest) => HTTPResponse | Promise<HTTPResponse>;

export const textResponse = (status: number, body: string, type = "text/plain"): HTTPResponse => ({
  status,
  headers: { "content-type": type },
  body,
});

export interface DNSReply {
  readonly rcode: string;
  readonly answers: readonly DNSRecord[];
}

export type DNSServer = (question: { readonly name: string; readonly type: string }, reply: (reply: DNSReply) => void) => void;

/** The codes are those of Node.js. */
export class NetworkError extends Error {
  constructor(
    readonly code: "ECONNREFUSED" | "ECONNRESET" | "EHOSTUNREACH" | "ETIMEDOUT" | "ENOTFOUND" | "EAI_AGAIN" | "EADDRINUSE" | "EINVAL",
    subject: string,
  ) {
    super(`${code}: ${subject}`);
  }
}
