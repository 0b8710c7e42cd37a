// gRPC calls to kubelet plugins on unix sockets.
import type { CallOptions, ClientUnaryCall, ServiceError } from "@grpc/grpc-js";
import { Metadata } from "@grpc/grpc-js";

export type Invoke<Q, R> = (
  request: Q,
  metadata: Metadata,
  options: Partial<CallOptions>,
  callback: (error: ServiceError | null, response: R) => void,
) => ClientUnaryCall;

/** Upstream's clients call themselves so; some servers refuse the path of a socket as a name. */
export const socketOptions = { "grpc.default_authority": "localhost" };

export function socketAddress(endpoint: string): string {
  return endpoint.startsWith("/") ? `unix://${endpoint}` : endpoint;
}

/** Rejects with a ServiceError, or with the signal's reason. */
export function call<Q, R>(
  invoke: Invoke<Q, R>,
  request: Q,
  { timeoutMs, signal }: { timeoutMs: number; signal: AbortSignal },
): Promise<R> {
  return new Promise((resolve, reject) => {
    if (signal.aborted) {
      reject(signal.reason as Error);
      return;
    }
    const cancel = (): void => running.cancel();
    const running = invoke(request, new Metadata(), { deadline: Date.now() + timeoutMs }, (error, response) => {
      signal.removeEventListener("abort", cancel);
      if (error === null) resolve(response);
      else reject(signal.aborted ? (signal.reason as Error) : error);
    });
    signal.addEventListener("abort", cancel, { once: true });
  });
}
