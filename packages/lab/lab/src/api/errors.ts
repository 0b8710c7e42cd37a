import { messageOf } from "@lenj/base";

/** The names of the gRPC status codes that the lab API uses. */
export type LabErrorCode =
  | "INVALID_ARGUMENT"
  | "NOT_FOUND"
  | "UNIMPLEMENTED"
  | "FAILED_PRECONDITION"
  | "ABORTED"
  | "UNAUTHENTICATED"
  | "PERMISSION_DENIED"
  | "UNAVAILABLE";

/** The lab refused a request. Any other error that a backend throws reaches the client as FAILED_PRECONDITION. */
export class LabError extends Error {
  override readonly name = "LabError";

  constructor(
    readonly code: LabErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** The lab does not respond: it is stopped, or has crashed. */
export class LabDownError extends Error {
  override readonly name = "LabDownError";
}

/** Turns whatever `work` throws into a LabError. */
export function refusing<T>(code: LabErrorCode, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new LabError(code, messageOf(error));
  }
}

/** `kind`: "process", "host", ... */
export const unknownName = (kind: string, name: string, known: readonly string[]): LabError =>
  new LabError("NOT_FOUND", `Unknown ${kind} ${JSON.stringify(name)}: must be one of ${known.join(", ")}`);
