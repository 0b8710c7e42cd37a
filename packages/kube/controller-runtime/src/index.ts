export { allOrFirstError } from "./actions/batches.js";
export { defineController } from "./controller/controller.js";
export {
  type ControllerPorts,
  itself,
  watch,
} from "./controller/definition.js";
export type { Action, ActionFailure, ActionReport, Plan, PlannedEvent } from "./controller/plan.js";
export { isSameStatus } from "./controller/same-status.js";
export type { LeaderElectorOptions } from "./election/leader-elector.js";
export { LeadersClient } from "./election/leaders-client.js";
export { runAsLeader } from "./election/run-as-leader.js";
export { PlanProblem, TerminalError } from "./loop/errors.js";
export { ReconcileLoop, type ReconcileLoopOptions } from "./loop/reconcile-loop.js";
export { createQueueMetrics, noQueueMetrics, type QueueMetrics } from "./queue/queue-metrics.js";
export { ExponentialRateLimiter } from "./queue/rate-limiter.js";
