// What a caller sees of gRPC. Messages are bytes: the caller owns the codecs.
import type { PeerCertificate } from "node:tls";
import type { Clock } from "@lenj/base";
import type { RpcStatus } from "./port.js";

/** Certificates and keys are PEM text. */
export interface ClientTLS {
  /** CAs for the server's certificate. Default: the host's. */
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  /** The SNI name, for a target that is an IP address. */
  readonly serverName?: string | undefined;
  /** Accepts any server certificate. */
  readonly isUnverified?: boolean | undefined;
  readonly checkServerIdentity?: ((host: string, certificate: PeerCertificate) => Error | undefined) | undefined;
}

export interface ConnectionOptions {
  /** "host:port", or "unix:" and a path. */
  readonly target: string;
  readonly tls?: ClientTLS | undefined;
  /** grpc-js appends its own name. */
  readonly userAgent?: string;
  /** Time allowed until the server's SETTINGS frame arrives. */
  readonly connectTimeoutMs: number;
  /** A server that is silent for `timeMs` gets a PING, and has `timeoutMs` to acknowledge it. */
  readonly keepAlive: { readonly timeMs: number; readonly timeoutMs: number };
  readonly clock: Clock;
}

/** Names are in lower case. */
export type CallHeaders = readonly (readonly [name: string, value: string])[];

export interface UnaryCallOptions {
  readonly timeoutMs: number;
  /** Aborting it fails the call with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
  readonly headers?: CallHeaders;
  /** The call gets a stream of its own, so that its response delays no other. */
  readonly hasLargeResponse?: boolean;
}

export class CallError extends Error implements RpcStatus {
  override readonly name = "CallError";

  constructor(
    readonly code: number,
    readonly details: string,
    /** No server has processed the call, so it is safe to retry. */
    readonly isUnseen: boolean,
    /** The response's binary metadata (names that end in `-bin`). */
    readonly metadata: ReadonlyMap<string, Buffer> = new Map(),
  ) {
    super(details);
  }
}

/** Concurrent unary calls to one server. A lost connection is reopened by the next call. */
export interface UnaryCaller {
  /** Resolves with the response message, or rejects with CallError. */
  call(path: string, message: Buffer, options: UnaryCallOptions): Promise<Buffer>;
  /** Lets the calls in flight finish, fails new ones as unseen, then closes and calls `onDone`. */
  retire(onDone: () => void): void;
  /** Fails the calls in flight with CANCELLED. */
  close(): void;
}

export interface ClientStreamOptions extends ConnectionOptions {
  /** "/package.Service/Method". */
  readonly path: string;
  /** The request of a server-streaming call. Without it the stream is bidirectional. */
  readonly request?: Buffer;
  /** Largest message accepted, in bytes. */
  readonly receiveBytesMax: number;
  readonly onMessage: (message: Buffer) => void;
  /** Runs exactly once, whoever ended the stream; no message follows it. */
  readonly onClose: (status: RpcStatus) => void;
}

export interface ClientCallStream {
  /** Buffers without limit: the caller watches `needsDrain`. */
  write(message: Buffer): void;
  /** The kernel has not yet taken all that was written. `onDrain` runs when it has. */
  readonly needsDrain: boolean;
  onDrain: () => void;
  /** The stream ended because nothing listens at the target. */
  readonly isRefused: boolean;
  close(): void;
}
