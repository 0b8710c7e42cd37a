export { type FaultKind, runSimulation, type SimulationOptions } from "./deprecated.js";
export { checkLinearizability, type Operation, type Verdict } from "./kernel/linearizability.js";
export { deriveOptions } from "./raft/raft-options.js";
export type { SimulationResult } from "./raft/raft-simulation.js";
