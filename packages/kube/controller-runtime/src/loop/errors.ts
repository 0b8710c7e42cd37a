/** Throw this when a reconcile cannot succeed until the object changes. It is logged and not retried; the next event still reconciles. */
export class TerminalError extends Error {
  override readonly name = "TerminalError";
  readonly code = "TERMINAL";
}

/** A plan's `problem`: the controller works, but the desired state cannot be reached yet. */
export class PlanProblem extends Error {
  override readonly name = "PlanProblem";
  readonly code = "PLAN_PROBLEM";
}
