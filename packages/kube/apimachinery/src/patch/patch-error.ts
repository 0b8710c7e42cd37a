import { newBadRequest, newGenericServerResponse, newPlainError, type StatusError } from "../errors/status-error.js";

/**
 * MALFORMED:    the patch document itself is wrong (400).
 * UNMERGEABLE:  a strategic merge patch cannot be merged. Upstream has no status for that (500).
 * INAPPLICABLE: it does not fit the object, such as a missing path (422).
 * TEST_FAILED:  one of its tests failed (422).
 * TOO_LARGE:    more operations than allowed (413).
 */
export type PatchErrorCode = "MALFORMED" | "UNMERGEABLE" | "INAPPLICABLE" | "TEST_FAILED" | "TOO_LARGE";

export class PatchError extends Error {
  override readonly name = "PatchError";
  constructor(
    readonly code: PatchErrorCode,
    message: string,
  ) {
    super(message);
  }
}

/** The Status upstream answers with. For 422 its text is fixed and says nothing of the reason. */
export function patchErrorToStatus(error: PatchError): StatusError {
  if (error.code === "MALFORMED") return newBadRequest(error.message);
  if (error.code === "UNMERGEABLE") return newPlainError(error.message);
  const failure = newGenericServerResponse({
    code: error.code === "TOO_LARGE" ? 413 : 422,
    verb: "",
    resource: { group: "", resource: "" },
    name: "",
    serverMessage: error.message,
    retryAfterSeconds: 0,
    unexpected: false,
  });
  if (error.code === "TOO_LARGE") {
    failure.status.reason = "RequestEntityTooLarge";
    failure.status.message = `Request entity too large: ${error.message}`;
  }
  return failure;
}
