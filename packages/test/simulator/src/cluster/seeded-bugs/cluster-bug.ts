// What a seeded bug of the cluster simulation is, and helpers to write one.
import { type ApiClient, intercept } from "@lenj/client";
import type { SeededBug } from "../../kernel/simulation.js";
import { controllers } from "../checkers/rule.js";
import type { ClusterFault, ClusterSimulationOptions } from "../cluster-options.js";
import type { BugHooks, Environment } from "../environment/environment.js";

export interface ClusterBug extends BugHooks, SeededBug {
  /** Overrides the options of a seed, so that the bug is triggered. */
  readonly options?: Partial<ClusterSimulationOptions>;
  /** Every candidate acts as the leader. */
  readonly hasNoElection?: boolean;
}

/** Seeds a bug in the processes of one user only. */
export const inClientOf =
  (user: string, change: (client: ApiClient, env: Environment) => Partial<ApiClient>): NonNullable<ClusterBug["clientOf"]> =>
  (client, name, env) =>
    name === user ? Object.assign(intercept(client, {}), change(client, env)) : client;

export const restarts = (...faults: ClusterFault[]) => ({ faults, faultEveryMs: 10_000, thinkMs: 3_000 }) as const;

export { controllers };
