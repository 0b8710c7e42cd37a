// Names that earlier releases used.
import type { FaultKind as CurrentKind, SimulationOptions as CurrentOptions } from "./raft/raft-options.js";
import { runSimulation as run, type SimulationResult } from "./raft/raft-simulation.js";

const renamed = {
  crash: "kill",
  crashAll: "kill:all",
  oneWay: "partition:one-way",
  isolateLeader: "partition:leader",
  slowDisk: "io-fault:slow",
  lossBurst: "loss",
  falseDeath: "false-peer-down",
  shortReigns: "short-terms",
} as const satisfies Record<string, CurrentKind>;

/** @deprecated Use the names of the fault model: "kill" for "crash", and so on. */
type DeprecatedKind = keyof typeof renamed;

export type FaultKind = CurrentKind | DeprecatedKind;

export interface SimulationOptions extends Omit<CurrentOptions, "faults"> {
  readonly faults: readonly FaultKind[];
}

const isDeprecated = (kind: FaultKind): kind is DeprecatedKind => kind in renamed;
const currentOf = (kind: FaultKind): CurrentKind => (isDeprecated(kind) ? renamed[kind] : kind);

/** Runs one seed of the Raft simulation. The result counts each fault under the name that `options` gives it. */
export function runSimulation(options: SimulationOptions, settings?: Parameters<typeof run>[1]): SimulationResult {
  const result = run({ ...options, faults: options.faults.map(currentOf) }, settings);
  const given = new Map<string, FaultKind>(options.faults.map((kind) => [currentOf(kind), kind]));
  return { ...result, faults: Object.fromEntries(Object.entries(result.faults).map(([kind, count]) => [given.get(kind), count])) };
}
