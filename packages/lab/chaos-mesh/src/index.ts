export { sampleFaults } from "./core/experiment.js";
export { formatProblem } from "./core/fields.js";
export { apiVersion as chaosAPIVersion, pauseAnnotation } from "./core/kinds.js";
export { type Chaos, readChaos, type Schedule } from "./core/read.js";
export { scheduleOffsets } from "./core/schedule-times.js";
export { listMatchingPods, type ResolveOptions, resolveChaos } from "./resolve.js";
