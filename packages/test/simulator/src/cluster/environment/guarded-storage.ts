// The api-server's real GuardedWriter between its storage port and the simulated store, over transactions that are lost, late or unanswered.

import { type ObjectStorage, StorageError } from "@lenj/apiserver/core";
import { GuardedWriter } from "@lenj/apiserver/testing";
import type { Clock } from "@lenj/base";
import { relayStorage } from "@lenj/cluster/assembly";
import { type EtcdClient, EtcdError, isEtcdError } from "@lenj/etcd-client";
import { etcdserverpb } from "@lenj/proto/etcd";
import type { StoreLink } from "./store-link.js";

const lateMsMax = 3_000;

export function guardedStorage(link: StoreLink, clock: Clock): ObjectStorage {
  const { loop } = link.process;
  const txn: EtcdClient["txn"] = async (partial, options) => {
    const request = etcdserverpb.TxnRequest.fromPartial(partial as never);
    if (loop.chance(link.faults.lostPerMille)) {
      if (loop.chance(500)) loop.after(loop.between(1, lateMsMax), () => void link.store.transact(request));
      throw new EtcdError("UNAVAILABLE", "the member is not responding");
    }
    return await link
      .ask(options?.signal, () => link.store.transact(request), true)
      .catch((error: unknown) => {
        if (!(error instanceof StorageError)) throw error;
        throw new EtcdError("UNAVAILABLE", error.message, { surelyNotSent: error.message === "etcdserver: no leader" });
      });
  };
  const leaseGrant: EtcdClient["leaseGrant"] = () => Promise.resolve(etcdserverpb.LeaseGrantResponse.fromPartial({ ID: 1n }));
  const writer = new GuardedWriter({ client: { txn, leaseGrant }, clock });

  async function write(
    key: string,
    value: Uint8Array | undefined,
    expectedRevision: number,
    { signal, ttlSeconds = 0 }: Parameters<ObjectStorage["create"]>[2] = {},
  ): ReturnType<ObjectStorage["create"]> {
    const outcome = await writer
      .write({ key: Buffer.from(key), value, expectedRevision, lease: BigInt(ttlSeconds), signal })
      .catch((error: unknown) => {
        throw isEtcdError(error) ? new StorageError("UNAVAILABLE", error.message) : error;
      });
    if (outcome.done) return outcome;
    return { done: false, current: outcome.found && { key, value: outcome.found.value, revision: outcome.found.modRevision } };
  }

  return {
    ...relayStorage(link),
    create: (key, value, options) => write(key, value, 0, options),
    replace: write,
    delete: (key, expectedRevision, options) => write(key, undefined, expectedRevision, options),
  };
}
