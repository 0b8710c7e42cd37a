// What a seeded bug of the cluster simulation is, and helpers to write one.
import type { ObjectStorage } from "@lenj/apiserver/core";
import type { ApiClient } from "@lenj/client";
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

/** The same client, with methods that can be replaced one by one. */
export const relay = (client: ApiClient): ApiClient => ({
  get: (...call) => client.get(...call),
  list: (...call) => client.list(...call),
  watch: (...call) => client.watch(...call),
  create: (...call) => client.create(...call),
  update: (...call) => client.update(...call),
  patch: (...call) => client.patch(...call),
  delete: (...call) => client.delete(...call),
  deleteCollection: (...call) => client.deleteCollection(...call),
  close: () => client.close(),
});

/** Seeds a bug in the processes of one user only. */
export const inClientOf =
  (user: string, change: (client: ApiClient, env: Environment) => Partial<ApiClient>): NonNullable<ClusterBug["clientOf"]> =>
  (client, name, env) =>
    name === user ? { ...relay(client), ...change(client, env) } : client;

export const restarts = (...faults: ClusterFault[]) => ({ faults, faultEveryMs: 10_000, thinkMs: 3_000 }) as const;

/** As `relay`. */
export const relayStorage = (storage: ObjectStorage): ObjectStorage => ({
  get: (...call) => storage.get(...call),
  list: (...call) => storage.list(...call),
  create: (...call) => storage.create(...call),
  replace: (...call) => storage.replace(...call),
  delete: (...call) => storage.delete(...call),
  currentRevision: (...call) => storage.currentRevision(...call),
  watch: (...call) => storage.watch(...call),
  requestProgress: () => storage.requestProgress(),
});

export { controllers };
