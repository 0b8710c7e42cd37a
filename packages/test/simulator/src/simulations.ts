// The three simulations behind one interface.
import { deriveClusterOptions } from "./cluster/cluster-options.js";
import { runClusterSimulation } from "./cluster/cluster-simulation.js";
import type { ClusterBug } from "./cluster/seeded-bugs/cluster-bug.js";
import { clusterBugs } from "./cluster/seeded-bugs/cluster-bugs.js";
import type { Simulation } from "./kernel/simulation.js";
import { deriveOptions } from "./raft/raft-options.js";
import { runSimulation } from "./raft/raft-simulation.js";
import { damageBugs } from "./store/seeded-bugs/damage.js";
import { historicBugs, type StoreBug } from "./store/seeded-bugs/historic.js";
import { transferBugs } from "./store/seeded-bugs/transfer.js";
import { deriveStoreOptions } from "./store/store-options.js";
import { runStoreSimulation } from "./store/store-simulation.js";

/** Only its test seeds bugs in it. */
export const raftSimulation: Simulation = {
  bugs: [],
  optionsOf: deriveOptions,
  run: async (seed, _bug, onTrace) => runSimulation(deriveOptions(seed), { ...(onTrace && { onTrace }) }),
};

export const storeSimulation: Simulation<StoreBug> = {
  bugs: [...historicBugs, ...transferBugs, ...damageBugs],
  optionsOf: deriveStoreOptions,
  run: (seed, bug, onTrace) =>
    runStoreSimulation(
      { ...deriveStoreOptions(seed), ...bug?.options },
      { ...(bug && { hooks: bug.hooks() }), ...(onTrace && { onTrace }) },
    ),
};

export const clusterSimulation: Simulation<ClusterBug> = {
  bugs: clusterBugs,
  optionsOf: deriveClusterOptions,
  run: (seed, bug, onTrace) =>
    runClusterSimulation(deriveClusterOptions(seed), { ...(bug && { bug }), ...(onTrace && { onLine: (line) => onTrace(`${line}\n`) }) }),
};
