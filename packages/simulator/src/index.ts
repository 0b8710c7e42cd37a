// For checking other histories.
export { checkLinearizability, type Operation, type Verdict } from "./kernel/linearizability.js";
export { deriveOptions, type FaultKind, type SimulationOptions } from "./raft/raft-options.js";
export { runSimulation, type SimulationResult } from "./raft/raft-simulation.js";
