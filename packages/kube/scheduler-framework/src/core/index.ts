export type { Change, ClusterEvent } from "./cluster-events.js";
export { chooseNode, schedulePod } from "./cycle.js";
export { type CycleReport, type PluginScores, reportCycle } from "./cycle-report.js";
export { explainPlacement, type NodeVerdict } from "./explain.js";
export { FilterCache } from "./filter-cache.js";
export { type Filtered, filterNodes, prepareFilters, rejectionBesideNominated } from "./filtering.js";
export { formatFitMessage, formatPreemptionMessage } from "./fit-message.js";
export type {
  ClaimWrite,
  NewClaim,
  Plugin,
  PreemptionPlan,
  Preparation,
  Rejection,
  Release,
} from "./framework.js";
export { createNodeInfo, type DeviceUse, type NodeInfo, type NodeSnapshot, type PlacedPod, placePod } from "./node-snapshot.js";
export { podLimits, podRequests, type ResourceAmounts } from "./pod-resources.js";
export { choosePreemption, findPreemptions, planPreemption, preemptionFailures, preemptionObstacle, priorityOf } from "./preemption.js";
export { Ranking } from "./ranking.js";
export { type QueuedPod, SchedulingQueue, type SchedulingQueueOptions } from "./scheduling-queue.js";
export { ownerSelectorOf } from "./spread-owners.js";
