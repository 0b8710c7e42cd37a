// One request to one backend address, whichever protocol carries it.
import { connect, isIP, type Socket } from "node:net";
import type { Duplex, Readable } from "node:stream";
import { connect as connectTLS } from "node:tls";
import type { BackendProtocol, Headers } from "../core/backend.js";
import type { Address } from "../core/endpoints.js";

/** A pod that does not accept a connection by then is taken to be gone. */
export const connectMsDefault = 2_000;
/** For the TLS handshake, which a live but busy pod may be slow with. */
const handshakeMsMax = 30_000;

export interface Call {
  readonly protocol: BackendProtocol;
  readonly method: string;
  /** With the query. */
  readonly path: string;
  readonly headers: Headers;
  readonly body: Readable | undefined;
  readonly connectMs?: number | undefined;
  /** Cancels it. */
  readonly signal: AbortSignal;
}

export interface Destination extends Address {
  readonly localAddress: string | undefined;
  /** For TLS. */
  readonly serverName: string | undefined;
}

export interface BackendResponse {
  readonly statusCode: number;
  readonly statusMessage: string;
  /** Names and values in turn. */
  readonly rawHeaders: readonly string[];
  /** Undefined: the response ended with its headers. Emits "error" if the response breaks off. */
  readonly body: Readable | undefined;
  /** Complete once the body has ended. */
  readonly rawTrailers: () => readonly string[];
  /** The backend's side of a connection that speaks another protocol from here on. */
  readonly upgraded?: { readonly protocol: string; readonly socket: Duplex; readonly head: Buffer };
}

export class BrokenCall extends Error {
  constructor(
    message: string,
    /** Another backend may be asked. */
    readonly isRepeatable: boolean,
  ) {
    super(message);
  }
}

const safeMethods: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

/** Whether sending it twice does no harm. */
export const isSafe = ({ body, method, headers }: Call): boolean =>
  body === undefined && safeMethods.has(method) && headers["upgrade"] === undefined;

/** Rejects with a repeatable BrokenCall. Backend certificates are not verified, which is ingress-nginx's default too. */
export function dial(
  { host, port, localAddress, serverName }: Destination,
  { protocol, connectMs = connectMsDefault }: Pick<Call, "protocol" | "connectMs">,
): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const options = { host, port, noDelay: true, ...(localAddress !== undefined && { localAddress }) };
    const isSecure = protocol === "https" || protocol === "h2";
    const socket = isSecure
      ? connectTLS({
          ...options,
          ...(serverName !== undefined && isIP(serverName) === 0 && { servername: serverName }),
          ALPNProtocols: [protocol === "h2" ? "h2" : "http/1.1"],
          rejectUnauthorized: false,
        }).setNoDelay()
      : connect(options);
    const limit = (ms: number, what: string): NodeJS.Timeout =>
      setTimeout(() => socket.destroy(new Error(`${what} ${host}:${port} timed out`)), ms);
    let timer = limit(connectMs, "connecting to");
    if (isSecure)
      socket.once("connect", () => {
        clearTimeout(timer);
        timer = limit(handshakeMsMax, "the TLS handshake with");
      });
    socket.once(isSecure ? "secureConnect" : "connect", () => {
      clearTimeout(timer);
      resolve(socket);
    });
    socket.on("error", (error: Error) => {
      clearTimeout(timer);
      reject(new BrokenCall(error.message.trim(), true));
    });
  });
}
