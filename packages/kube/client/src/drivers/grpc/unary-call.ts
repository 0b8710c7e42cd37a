// One gRPC call with one answer, on the connection that all of them share.
import { Metadata, type MethodDefinition, type ServiceError, status } from "@grpc/grpc-js";
import { CallError, type CallHeaders, type UnaryCaller } from "@lenj/grpc";

/** A call without an answer ends after this; watches and lists have no deadline, keep-alive pings notice dead peers. */
const deadlineMs = 60_000;

/** Rejects with a ServiceError, or with what `signal` was aborted for. */
export async function callUnary<Req, Res>(
  client: Pick<UnaryCaller, "call">,
  { path, requestSerialize, responseDeserialize }: MethodDefinition<Req, Res>,
  request: Req,
  { headers, signal }: { readonly headers: CallHeaders; readonly signal: AbortSignal | undefined },
): Promise<Res> {
  signal?.throwIfAborted();
  let answer: Buffer;
  try {
    answer = await client.call(path, requestSerialize(request), { timeoutMs: deadlineMs, headers, signal });
  } catch (error) {
    if (signal?.aborted) throw signal.reason as Error;
    throw error instanceof CallError ? serviceError(error) : error;
  }
  return responseDeserialize(answer);
}

function serviceError({ code, details: told, isUnseen, metadata: binary }: CallError): ServiceError {
  // Callers repeat reads whose connection broke, and none for which there was no connection.
  const details =
    code === status.UNAVAILABLE && isUnseen && !told.startsWith("No connection") ? `No connection established. Last error: ${told}` : told;
  const metadata = new Metadata();
  for (const [name, value] of binary) metadata.set(name, value);
  return Object.assign(new Error(`${code} ${status[code]}: ${details}`), { code, details, metadata });
}
