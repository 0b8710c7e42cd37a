// CRI errors, distinguished by gRPC code. An in-memory runtime uses the same codes.
import { hasCode, ignoring, messageOf } from "@lenj/base";

/** What of grpc-js' ServiceError matters here. */
interface CodedError {
  readonly code: number;
  readonly details?: string;
  readonly message: string;
}

export const criDeadlineExceeded = 4;
export const criNotFound = 5;
export const criUnimplemented = 12;

/** gRPC code of a runtime's error, undefined for any other error. */
export function criErrorCode(error: unknown): number | undefined {
  const code = (error as Partial<CodedError> | undefined)?.code;
  return typeof code === "number" ? code : undefined;
}

/** For the `catch` of a call whose container or sandbox may have been removed since it was listed. */
export const ignoreGone = ignoring(hasCode(criNotFound));

/** Whether the server definitely did not perform the call. After any other error it may have, or still may. */
export function isRefusal(error: unknown): boolean {
  const code = criErrorCode(error);
  return (
    code !== undefined && !["Canceled", "DeadlineExceeded", "Unavailable", "ResourceExhausted", "Aborted"].includes(codeNames[code] ?? "")
  );
}

/** "rpc error: code = NotFound desc = ...", as Go clients format it in events. */
export function describeCRIError(error: unknown): string {
  const code = criErrorCode(error);
  if (code === undefined) return messageOf(error);
  const { details, message } = error as CodedError;
  return `rpc error: code = ${codeNames[code] ?? `Code(${code})`} desc = ${details ?? message}`;
}

/** Only the runtime's own words, as in the waiting message of a container that did not start. */
export function criErrorMessage(error: unknown): string {
  return (error as Partial<CodedError> | undefined)?.details ?? messageOf(error);
}

/** Upstream's CRI client drops the code Unknown from a failed pull. */
export function describePullError(error: unknown): string {
  return codeNames[criErrorCode(error) ?? 0] === "Unknown" ? criErrorMessage(error) : describeCRIError(error);
}

const codeNames = [
  "OK",
  "Canceled",
  "Unknown",
  "InvalidArgument",
  "DeadlineExceeded",
  "NotFound",
  "AlreadyExists",
  "PermissionDenied",
  "ResourceExhausted",
  "FailedPrecondition",
  "Aborted",
  "OutOfRange",
  "Unimplemented",
  "Internal",
  "Unavailable",
  "DataLoss",
  "Unauthenticated",
];
