import { attempt } from "@lenj/base";
import type { metav1 } from "@lenj/proto/k8s";

/** The code of an error without a response: the server was unreachable, the connection broke, or the client timed out. */
export const NO_RESPONSE_CODE = 0;

/**
 * An error response of the api-server, or the reason why there was no response. Test it with guards such as `isNotFound`.
 *
 * `code` is the HTTP status, or 0 without a response. `reason` is the Status reason ("NotFound", "Conflict", ...), or "Unavailable"
 * without a response.
 */
export class ApiError extends Error {
  override readonly name = "ApiError";
  readonly code: number;
  readonly reason: string;
  readonly status: metav1.Status;

  constructor(status: metav1.Status, options?: ErrorOptions) {
    super(status.message ?? status.reason ?? "unknown error", options);
    this.status = status;
    this.code = status.code ?? NO_RESPONSE_CODE;
    this.reason = status.reason ?? "";
  }

  /** Seconds the server asked to wait before trying again, if it did. */
  get retryAfterSeconds(): number | undefined {
    return this.status.details?.retryAfterSeconds;
  }
}

/** Creates the error for a request without a response. The request may or may not have taken effect. */
export function unavailableError(message: string, cause?: unknown): ApiError {
  return new ApiError({ status: "Failure", code: NO_RESPONSE_CODE, reason: "Unavailable", message }, { cause });
}

const reasonOf: Readonly<Record<number, string>> = {
  400: "BadRequest",
  401: "Unauthorized",
  403: "Forbidden",
  404: "NotFound",
  405: "MethodNotAllowed",
  406: "NotAcceptable",
  409: "Conflict",
  410: "Gone",
  413: "RequestEntityTooLarge",
  415: "UnsupportedMediaType",
  422: "Invalid",
  429: "TooManyRequests",
  500: "InternalError",
  503: "ServiceUnavailable",
  504: "Timeout",
};

/** Converts an HTTP error response. A body that is not a Status object (a proxy's page, text) gets client-go's wording. */
export function apiErrorFromBody(httpCode: number, body: string): ApiError {
  const status = parseStatus(body);
  if (status !== undefined) return new ApiError({ ...status, code: status.code ?? httpCode });
  const text = body.trim();
  const message =
    httpCode === 404
      ? "the server could not find the requested resource"
      : httpCode === 504
        ? "the server was unable to return a response in the time allotted, but may still be processing the request"
        : text === ""
          ? `the server responded with the status code ${httpCode} but did not return more information`
          : `an error on the server (${JSON.stringify(text.slice(0, 2048))}) has prevented the request from succeeding`;
  return new ApiError({ status: "Failure", code: httpCode, reason: reasonOf[httpCode] ?? "Unknown", message });
}

/** The Status object in `text`, or undefined when it is something else. */
export function parseStatus(text: string): metav1.Status | undefined {
  if (!text.startsWith("{")) return undefined;
  // Not JSON after all: the caller words the error from the raw text.
  return attempt(() => {
    const value = JSON.parse(text) as metav1.Status & { kind?: string };
    return value.kind === "Status" ? value : undefined;
  });
}

export function isApiError(error: unknown): error is ApiError {
  // Each published package has its own copy of the class.
  const { name, status, reason } = (error ?? {}) as Partial<ApiError>;
  return name === "ApiError" && typeof status === "object" && typeof reason === "string";
}

const hasReason = (error: unknown, ...reasons: string[]): error is ApiError => isApiError(error) && reasons.includes(error.reason);

export const isNotFound = (error: unknown): error is ApiError => hasReason(error, "NotFound");
export const isAlreadyExists = (error: unknown): error is ApiError => hasReason(error, "AlreadyExists");
/** The object changed since it was read, or a precondition did not hold. */
export const isConflict = (error: unknown): error is ApiError => hasReason(error, "Conflict");
/** A conflict, or a patch whose `metadata.uid` is that of an earlier object of the same name, which the server refuses as invalid. */
export const isOutdatedWrite = (error: unknown): error is ApiError =>
  isConflict(error) || (isInvalid(error) && (error.status.details?.causes ?? []).some(({ field }) => field === "metadata.uid"));
/** The resource version or continue token is older than what the server keeps. */
export const isExpired = (error: unknown): error is ApiError => hasReason(error, "Expired", "Gone");
export const isForbidden = (error: unknown): error is ApiError => hasReason(error, "Forbidden");
export const isInvalid = (error: unknown): error is ApiError => hasReason(error, "Invalid");
export const isTooManyRequests = (error: unknown): error is ApiError => hasReason(error, "TooManyRequests");
/** There was no response, or the server is temporarily unavailable (503). */
export const isUnavailable = (error: unknown): error is ApiError => hasReason(error, "Unavailable", "ServiceUnavailable");

/** The namespace is being deleted, so nothing can be created in it. */
export function isNamespaceTerminating(error: unknown): boolean {
  return isApiError(error) && (error.status.details?.causes ?? []).some((cause) => cause.reason === "NamespaceTerminating");
}

/** The resource belongs to an aggregated API server, which gRPC cannot reach. The request had no effect. */
export function isServedOverREST(error: unknown): boolean {
  return isApiError(error) && (error.status.details?.causes ?? []).some((cause) => cause.reason === "ServedOverREST");
}
