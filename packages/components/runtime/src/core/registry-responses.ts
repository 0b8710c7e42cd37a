// What a registry's error responses mean, and when a request is retried.
// Source: OCI distribution specification, "Error Codes"; RFC 9110, section 10.2.3.
import { RuntimeError } from "./errors.js";

/** A request to a registry failed. The code is NOT_FOUND for status 404 and UNKNOWN otherwise, as with containerd. */
export class RegistryError extends RuntimeError {
  /** Undefined if there was no response. */
  readonly status: number | undefined;
  /** The same request may succeed a moment later. */
  readonly isTransient: boolean;
  readonly retryAfterMs: number | undefined;

  constructor(
    message: string,
    details: { status?: number | undefined; isTransient?: boolean; retryAfterMs?: number | undefined; cause?: unknown },
  ) {
    super(details.status === 404 ? "NOT_FOUND" : "UNKNOWN", message, { cause: details.cause });
    this.status = details.status;
    this.isTransient = details.isTransient ?? [408, 429, 500, 502, 503, 504].includes(details.status ?? 0);
    this.retryAfterMs = details.retryAfterMs;
  }

  get isDenied(): boolean {
    return this.status === 401 || this.status === 403;
  }

  /** The registry said nothing about the image: it cannot be reached, is failing, or limits the request rate. */
  get isOutage(): boolean {
    return this.status === undefined || this.isTransient;
  }
}

/** Failures in a row without progress. After that the kubelet's back-off takes over. */
const attemptsMax = 5;
const firstDelayMs = 250;
/** A longer Retry-After fails the pull, so that the pod's event shows it. */
const retryAfterMsMax = 60_000;
const messageLengthMax = 2_000;

/** How long to wait after the `failures`-th failure in a row; undefined to give up. */
export function planRetry(error: unknown, failures: number): number | undefined {
  if (!(error instanceof RegistryError) || !error.isTransient || failures >= attemptsMax) return undefined;
  const { retryAfterMs = 0 } = error;
  return retryAfterMs > retryAfterMsMax ? undefined : Math.max(retryAfterMs, firstDelayMs * 2 ** (failures - 1));
}

/** Retry-After is a number of seconds or a date. */
export function parseRetryAfter(header: string | undefined, nowMs: number): number | undefined {
  if (header === undefined) return undefined;
  const delayMs = /^\s*\d+\s*$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - nowMs;
  return Number.isNaN(delayMs) ? undefined : Math.max(delayMs, 0);
}

/** The explanation in the body of an error response, on one line; empty if there is none. */
export function parseServerMessage(body: string): string {
  let message: unknown = body.includes("<") ? "" : body;
  try {
    const parsed = JSON.parse(body) as { errors?: { code?: string; message?: string }[]; details?: string; message?: string };
    message = parsed.errors?.map((error) => error.message ?? error.code).join("; ") ?? parsed.details ?? parsed.message;
  } catch {
    // Plain text is the message. HTML is a proxy's error page, which adds nothing to the status.
  }
  return typeof message === "string"
    ? message
        .replace(/[\s\p{Cc}]+/gu, " ")
        .trim()
        .slice(0, messageLengthMax)
    : "";
}
