export { type Decision, schedulePod, scoreNodes } from "./cycle.js";
export { explainPlacement, type NodeVerdict, type Placement } from "./explain.js";
export { prepareFilters, rejectionBesideNominated } from "./filtering.js";
export { formatFitMessage, formatPreemptionMessage } from "./fit-message.js";
export type { ClusterEvent, EventSubject, Plugin, Rejection } from "./framework.js";
export { createNodeInfo, type DeviceUse, type NodeInfo, type NodeSnapshot, type PlacedPod, placePod } from "./node-snapshot.js";
export { type PreemptionPlan, planPreemption, preemptionObstacle, priorityOf } from "./preemption.js";
export { type QueuedPod, SchedulingQueue, type SchedulingQueueOptions } from "./scheduling-queue.js";
