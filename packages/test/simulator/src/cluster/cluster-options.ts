import { SeededRandom } from "@lenj/base";
import type { ModelFault } from "../kernel/fault-schedule.js";
import { type App, type AppKind, appKinds } from "./workload/manifests.js";

/** A run of a whole cluster, fully described. Everything but the seed is drawn from the seed ("swarm"). */
export interface ClusterSimulationOptions {
  readonly seed: number;
  readonly nodes: number;
  /** Pods that a node has room for: each asks for the same. */
  readonly podsPerNode: number;
  readonly apiServers: number;
  /** Of which one works at a time. */
  readonly controllerManagers: number;
  readonly schedulers: number;
  readonly tenants: number;
  readonly appsPerTenant: number;
  /** What they run. */
  readonly kinds: readonly AppKind[];
  /** What all of them have, whatever else is drawn for each. */
  readonly traits: Partial<App>;
  readonly hasQuotas: boolean;
  /** Scenarios exercise the controllers that the tenants' apps do not (`workload/scenarios.ts`). */
  readonly hasScenarios: boolean;
  /** Which, by name. Absent: all. */
  readonly scenarios?: readonly string[];
  /** Clients that send identical writes at the same time (`workload/competitors.ts`). With any, api-servers retry writes as real ones do. */
  readonly competitors?: number;
  /** Events are half of all writes, and nobody acts on them: most runs do without. */
  readonly keepsEvents: boolean;
  /** Between two things that a tenant does. */
  readonly thinkMs: number;
  /** One way between two hosts. */
  readonly latencyMs: readonly [number, number];
  /** Time with faults, then time to recover in. */
  readonly chaosMs: number;
  readonly healMs: number;
  readonly faultEveryMs: number;
  readonly faults: readonly ClusterFault[];
}

type Component = "apiserver" | "controller-manager" | "scheduler" | "kubelet";

export type ClusterFault =
  | ModelFault<`${"kill" | "pause"}:${Component}` | "power-off" | "partition" | "stress:memory" | "loss" | "loss:store">
  | ModelFault<"delay" | `delay:${"watches" | "store" | "store-watches"}`>
  | "drain-node"
  | "taint-node"
  | "delete-node"
  | "break-watches"
  | "compact";

const allFaults: readonly ClusterFault[] = [
  "kill:apiserver",
  "pause:apiserver",
  "kill:controller-manager",
  "pause:controller-manager",
  "kill:scheduler",
  "pause:scheduler",
  "kill:kubelet",
  "pause:kubelet",
  "power-off",
  "partition",
  "drain-node",
  "taint-node",
  "delete-node",
  "stress:memory",
  "break-watches",
  "delay:watches",
  "loss",
  "delay",
  "delay:store",
  "loss:store",
  "delay:store-watches",
  "compact",
];

/** The options that `seed` stands for. */
export function deriveClusterOptions(seed: number): ClusterSimulationOptions {
  const random = new SeededRandom(seed ^ 0xc1a5);
  const between = (low: number, high: number): number => low + random.below(high - low + 1);
  const oneOf = <T>(...items: readonly T[]): T => items[random.below(items.length)] as T;
  const faults = allFaults.filter(() => random.below(2) === 0);
  const kinds = [oneOf(...appKinds), oneOf(...appKinds), "Deployment"] as const;
  return {
    seed,
    nodes: between(1, 3),
    podsPerNode: between(4, 8),
    apiServers: oneOf(1, 2),
    controllerManagers: oneOf(1, 2),
    schedulers: oneOf(1, 2),
    tenants: between(1, 2),
    appsPerTenant: between(1, 2),
    kinds,
    traits: {},
    hasQuotas: random.below(4) === 0,
    keepsEvents: random.below(8) === 0,
    thinkMs: oneOf(2_000, 5_000, 10_000),
    latencyMs: oneOf([0, 1], [1, 5], [5, 50]),
    // A CronJob has something to do once a minute.
    chaosMs: kinds.includes("CronJob") ? 90_000 : 60_000,
    // Controllers wait up to 1,000 s between two attempts: so long may it take until one that a full quota refused asks again.
    healMs: 1_200_000,
    faultEveryMs: oneOf(2_000, 5_000, 12_000),
    faults: faults.length > 0 ? faults : ["kill:apiserver"],
    hasScenarios: random.below(3) === 0,
    competitors: oneOf(0, 0, 3),
  };
}
