import { decodeUTF8 } from "@lenj/base/bytes";
import { grpcStatus } from "@lenj/grpc/status";
import { ApiError, parseStatus, unavailableError } from "../../errors.js";

const STATUS_TRAILER = "lenj-status-bin";

/** gRPC codes that a server of ours sends only with a Status; without one they come from the transport or a proxy. */
const codeOf: Readonly<Partial<Record<number, { readonly code: number; readonly reason: string }>>> = {
  [grpcStatus.UNAUTHENTICATED]: { code: 401, reason: "Unauthorized" },
  [grpcStatus.PERMISSION_DENIED]: { code: 403, reason: "Forbidden" },
  [grpcStatus.NOT_FOUND]: { code: 404, reason: "NotFound" },
  [grpcStatus.UNIMPLEMENTED]: { code: 405, reason: "MethodNotAllowed" },
  [grpcStatus.INVALID_ARGUMENT]: { code: 400, reason: "BadRequest" },
  [grpcStatus.RESOURCE_EXHAUSTED]: { code: 429, reason: "TooManyRequests" },
  [grpcStatus.INTERNAL]: { code: 500, reason: "InternalError" },
};

/** The parts of grpc-js' ServiceError that are read here. */
interface ServiceError extends Error {
  readonly code: number;
  readonly details: string;
  readonly metadata?: { get(name: string): readonly (string | Uint8Array)[] };
}

/** The Status object of the trailer decides; without one the call did not reach a handler. */
export function apiErrorFromServiceError(error: ServiceError | Error | null): ApiError {
  if (error === null) return unavailableError("the server closed the call without a response");
  if (!("metadata" in error)) return unavailableError(error.message, error);
  const [trailer] = error.metadata?.get(STATUS_TRAILER) ?? [];
  const carried = trailer === undefined ? undefined : parseStatus(typeof trailer === "string" ? trailer : decodeUTF8(trailer));
  if (carried !== undefined) return new ApiError(carried, { cause: error });
  // Whoever answers so speaks HTTP and not gRPC.
  if (error.details.startsWith("Received HTTP status code")) return unavailableError(`no gRPC server responds: ${error.details}`, error);
  const known = codeOf[error.code];
  if (known === undefined) return unavailableError(error.message, error);
  return new ApiError({ status: "Failure", ...known, message: error.details }, { cause: error });
}
