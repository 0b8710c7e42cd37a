// What other nodes without a host share with fake nodes.
export { fakeMeter } from "./fake-meter.js";
export { contentSources, fakeFiles } from "./fake-volumes.js";
export { type Exit, MemoryRuntime, type RuntimeRecords, type Workload } from "./memory-runtime.js";
export { configOf, factsOf, inertPorts, type NodeSettings } from "./node-settings.js";
export { type FakeUsage, fakeUsage } from "./usage.js";
