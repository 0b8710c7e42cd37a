export { allOrFirstError, slowStartBatch } from "./actions/batches.js";
export { defineController } from "./controller/controller.js";
export {
  type ControllerDefinition,
  type ControllerPorts,
  itself,
  type MapFunction,
  type Predicate,
  type ReconcileReport,
  type Watch,
  type WatchSettings,
  watch,
} from "./controller/definition.js";
export type { Action, ActionFailure, ActionReport, Plan, PlannedEvent } from "./controller/plan.js";
export { isSameStatus } from "./controller/same-status.js";
export { formatMicroTime, type LeaderElectionConfig, LeaderElector, type LeaderElectorOptions } from "./election/leader-elector.js";
export { LeadersClient } from "./election/leaders-client.js";
export { runAsLeader } from "./election/run-as-leader.js";
export { PlanProblem, TerminalError } from "./loop/errors.js";
export { type Reconcile, ReconcileLoop, type ReconcileLoopOptions, type ReconcileResult } from "./loop/reconcile-loop.js";
export { createQueueMetrics, noQueueMetrics, type QueueMetrics } from "./queue/queue-metrics.js";
export { CONTROLLER_LIMITS, type ExponentialLimits, ExponentialRateLimiter, type RateLimiter } from "./queue/rate-limiter.js";
export { WorkQueue, type WorkQueueOptions } from "./queue/work-queue.js";
