/** Throw this when a reconcile cannot succeed until the object changes. It is logged and not retried; the next event still reconciles. */
export class TerminalError extends Error {
  override readonly name = "TerminalError";
  readonly code = "TERMINAL";
}
