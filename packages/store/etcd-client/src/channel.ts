// The port between the client and its transport: gRPC (drivers/grpc-dialer.ts), or a simulated network.
import type { RpcStatus, UnaryCaller } from "@lenj/grpc";

/** The gRPC status codes that the client decides by. */
export const status = { CANCELLED: 1, DEADLINE_EXCEEDED: 4, RESOURCE_EXHAUSTED: 8, INTERNAL: 13, UNAVAILABLE: 14 } as const;

/** Time allowed for TCP, TLS and HTTP/2, which take three round trips. A silent member is given up earlier, by endpoint.ts. */
export const connectTimeoutMs = 10_000;

/** What is needed of a generated method definition. */
export interface Method<Request, Response> {
  readonly path: string;
  readonly requestSerialize: (value: Request) => Buffer;
  readonly responseDeserialize: (bytes: Buffer) => Response;
}

export interface DuplexCall<Request> {
  write(request: Request): void;
  pause(): void;
  resume(): void;
  cancel(): void;
}

export interface StreamOptions<Response> {
  readonly metadata?: Readonly<Record<string, string>>;
  readonly onMessage: (response: Response) => void;
  /** Never called synchronously. It may be called again after an error. */
  readonly onEnd: (error?: RpcStatus) => void;
}

export interface Streams {
  open<Request, Response>(method: Method<Request, Response>, options: StreamOptions<Response>): DuplexCall<Request>;
  close(): void;
}

/** Connects lazily, and reconnects by itself. */
export type Dialer = (url: string) => { readonly streams: Streams; readonly calls: UnaryCaller };
