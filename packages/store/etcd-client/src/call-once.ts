import { CallError, type RpcStatus, type UnaryCaller } from "@lenj/grpc";
import { type Method, status } from "./channel.js";
import { EtcdError, etcdErrorFromStatus } from "./errors.js";
import type { CallOptions } from "./etcd-client.js";

/** One attempt at one member. Rejects with EtcdError, or with the signal's reason. */
export async function callOnce<Request, Response>(
  client: UnaryCaller,
  method: Method<Request, Response>,
  request: Request,
  options: Pick<CallOptions, "page" | "sendBytesMax"> & { readonly signal?: AbortSignal | undefined; readonly timeoutMs: number },
): Promise<Response> {
  const { page, signal, timeoutMs, sendBytesMax = Number.POSITIVE_INFINITY } = options;
  const message = method.requestSerialize(request);
  // The message is grpc-go's.
  if (message.length > sendBytesMax)
    throw etcdErrorFromStatus(status.RESOURCE_EXHAUSTED, `trying to send message larger than max (${message.length} vs. ${sendBytesMax})`);
  const headers = page === undefined ? [] : [["lenj-page", `${page.keysMax},${page.bytesMax}`] as const];
  const hasLargeResponse = ((request as { rangeEnd?: Uint8Array }).rangeEnd?.length ?? 0) > 0;
  try {
    return method.responseDeserialize(await client.call(method.path, message, { timeoutMs, signal, headers, hasLargeResponse }));
  } catch (error) {
    if (options.signal?.aborted === true) throw options.signal.reason as Error;
    throw error instanceof CallError ? etcdErrorFromService(error, error.isUnseen) : error;
  }
}

/** Translates the status of a failed call, telling apart what surely never left this process. */
export function etcdErrorFromService(error: RpcStatus, isUnseen = false): EtcdError {
  const translated = etcdErrorFromStatus(error.code, error.details, error);
  if (error.code !== status.UNAVAILABLE || !(isUnseen || isSurelyNotSent(error.details))) return translated;
  return new EtcdError(translated.code, translated.message, { grpcStatus: error.code, surelyNotSent: true, cause: error });
}

/** grpc-js's words for a pick or name resolution that failed before any stream existed, and a member's for what it did not propose. */
function isSurelyNotSent(details: string): boolean {
  return (
    details.startsWith("No connection established") || details.startsWith("Name resolution failed") || details === "etcdserver: no leader"
  );
}
