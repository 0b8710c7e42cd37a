// Unsound ways for an api-server to retry a write whose response was lost. They take the place of its GuardedWriter.

import { type ObjectStorage, StorageError } from "@lenj/apiserver/core";
import { relayStorage } from "@lenj/cluster/assembly";
import type { Environment } from "../environment/environment.js";
import type { ClusterBug } from "./cluster-bug.js";

type Outcome = Awaited<ReturnType<ObjectStorage["replace"]>>;
/** Decides the outcome of a retry whose comparison failed. `value` is undefined for a deletion. */
type Judge = (env: Environment, key: string, value: Uint8Array | undefined, expectedRevision: number) => Promise<Outcome | undefined>;

const options = { competitors: 3, tenants: 0, apiServers: 2, faults: ["loss:store"], faultEveryMs: 5_000 } as const;

const retrying =
  (judge: Judge): NonNullable<ClusterBug["storageOf"]> =>
  (storage, env) => {
    async function write(key: string, value: Uint8Array | undefined, expectedRevision: number): Promise<Outcome> {
      const send = (): Promise<Outcome> =>
        value === undefined ? storage.delete(key, expectedRevision) : storage.replace(key, value, expectedRevision);
      try {
        return await send();
      } catch (error) {
        if (!(error instanceof StorageError)) throw error;
        const outcome = await send();
        return outcome.done ? outcome : ((await judge(env, key, value, expectedRevision)) ?? outcome);
      }
    }
    return { ...relayStorage(storage), replace: write, delete: (key, expectedRevision) => write(key, undefined, expectedRevision) };
  };

const byEqualBytes: Judge = async ({ store }, key, value, expectedRevision) => {
  for await (const { changes } of store.watch(key, expectedRevision, new AbortController().signal)) {
    const first = changes.find((change) => change.key === key);
    if (first === undefined) continue;
    const isEqual = value === undefined ? first.type === "delete" : Buffer.compare(first.value, value) === 0;
    return isEqual ? { done: true, revision: first.revision } : undefined;
  }
  return undefined;
};

export const retryBugs: readonly ClusterBug[] = [
  {
    name: "equal-bytes",
    symptom: "several identical updates with one resourceVersion succeed",
    how: "a retried write counts as successful if the key's next change has the same bytes",
    options,
    storageOf: retrying(byEqualBytes),
  },
  {
    name: "blind-retry",
    symptom: "a write that took effect is reported as a conflict, or a patch is applied twice",
    how: "a retried write that finds the key changed counts as lost",
    options,
    storageOf: retrying(() => Promise.resolve(undefined)),
  },
];
