import { CallError, type RpcStatus, type UnaryCaller } from "@lenj/grpc";
import { type Method, status } from "./channel.js";
import { EtcdError, etcdErrorFromStatus } from "./errors.js";

/** One attempt at one member. Rejects with EtcdError, or with the signal's reason. */
export async function callOnce<Request, Response>(
  client: UnaryCaller,
  method: Method<Request, Response>,
  request: Request,
  options: { readonly signal?: AbortSignal | undefined; readonly timeoutMs: number },
): Promise<Response> {
  try {
    return method.responseDeserialize(await client.call(method.path, method.requestSerialize(request), options));
  } catch (error) {
    if (options.signal?.aborted === true) throw options.signal.reason as Error;
    throw error instanceof CallError ? etcdErrorFromCall(error) : error;
  }
}

function etcdErrorFromCall(error: CallError): EtcdError {
  const translated = etcdErrorFromStatus(error.code, error.details, error);
  if (error.code !== status.UNAVAILABLE || !(error.isUnseen || isSurelyNotSent(error.details))) return translated;
  return new EtcdError(translated.code, translated.message, { grpcStatus: error.code, surelyNotSent: true, cause: error });
}

/** Translates what grpc-js reports, telling apart what surely never left this process. */
export function etcdErrorFromService(error: RpcStatus): EtcdError {
  const translated = etcdErrorFromStatus(error.code, error.details, error);
  if (error.code !== status.UNAVAILABLE || !isSurelyNotSent(error.details)) return translated;
  return new EtcdError(translated.code, translated.message, { grpcStatus: error.code, surelyNotSent: true, cause: error });
}

/** grpc-js's words for a pick or name resolution that failed before any stream existed, and a member's for what it did not propose. */
function isSurelyNotSent(details: string): boolean {
  return (
    details.startsWith("No connection established") || details.startsWith("Name resolution failed") || details === "etcdserver: no leader"
  );
}
