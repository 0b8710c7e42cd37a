// gRPC calls to kubelet plugins on unix sockets.

import type { CallOptions, ClientUnaryCall, ServiceError } from "@grpc/grpc-js";
import { Metadata } from "@grpc/grpc-js";
import { abortable } from "@lenj/base";

export type Invoke<Q, R> = (
  request: Q,
  metadata: Metadata,
  options: Partial<CallOptions>,
  callback: (error: ServiceError | null, response: R) => void,
) => ClientUnaryCall;

export const socketOptions = {
  // Upstream's clients call themselves so; some servers refuse the path of a socket as a name.
  "grpc.default_authority": "localhost",
  // A restarted plugin must not inherit the connection, or the back-off, of the one before it.
  "grpc.use_local_subchannel_pool": 1,
};

export function socketAddress(endpoint: string): string {
  return endpoint.startsWith("/") ? `unix://${endpoint}` : endpoint;
}

/** Rejects with a ServiceError, or with the signal's reason. */
export function call<Q, R>(
  invoke: Invoke<Q, R>,
  request: Q,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<R> {
  return abortable(signal, (resolve, reject) => {
    const options = { deadline: Date.now() + timeoutMs };
    const running = invoke(request, new Metadata(), options, (error, response) => (error === null ? resolve(response) : reject(error)));
    return () => running.cancel();
  });
}
