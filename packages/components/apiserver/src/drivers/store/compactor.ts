// Forgets old revisions of the store: every interval what was current one interval ago.
//
// All api-servers of a cluster run this; the one that wins the transaction on the lock key compacts.
// C1. Nothing younger than one interval is ever compacted, whichever api-server does it, unless its clock has jumped across a restart.
// Source: k8s.io/apiserver pkg/storage/etcd3/compact.go.
import { type Clock, delay, type Logger } from "@lenj/base";
import { type Bytes, encodeUTF8 } from "@lenj/base/bytes";
import { type EtcdClient, isEtcdError } from "@lenj/etcd-client";

export const lockKey: Bytes = encodeUTF8("compact_rev_key");

export type Operation = NonNullable<NonNullable<Parameters<EtcdClient["txn"]>[0]["success"]>[number]>;

export interface CompactionRecord {
  /** Joins the transaction of each turn. */
  write(): Operation;
  /** The lock key's version, and a revision that is one interval old after `waitMs`. */
  resume(intervalMs: number, signal: AbortSignal): Promise<{ version: number; revision: number; waitMs: number }>;
}

export interface CompactorOptions {
  readonly client: EtcdClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly isPaused?: () => boolean;
  /** Without it, the first compaction comes after two intervals. */
  readonly record?: CompactionRecord;
}

/** Runs until aborted. A failed attempt is repeated at the next interval. */
export async function runCompactor(options: CompactorOptions, signal: AbortSignal): Promise<void> {
  const { client, clock, logger, intervalMs, isPaused, record } = options;
  const fresh = { version: 0, revision: 0, waitMs: intervalMs };
  let { version, revision, waitMs } = record === undefined ? fresh : await record.resume(intervalMs, signal).catch(() => fresh);
  for (; !signal.aborted; waitMs = intervalMs) {
    try {
      await delay(clock, waitMs, signal);
      if (isPaused?.() === true) continue;
      const step = await takeTurn(client, { version, revision }, record);
      if (step.isMine && revision > 0) {
        // A user or a restore may have compacted further.
        await client.compact({ revision }).catch((error: unknown) => (isEtcdError(error, "COMPACTED") ? undefined : Promise.reject(error)));
        logger.debug("Compacted the store", { revision });
      }
      ({ version, revision } = step);
    } catch (error) {
      if (!signal.aborted) logger.warn("Cannot compact the store", { error });
    }
  }
}

/** Writes the revision that is to be compacted next time, if nobody did so since `version`. */
async function takeTurn(
  client: EtcdClient,
  last: { version: number; revision: number },
  record: CompactionRecord | undefined,
): Promise<{ isMine: boolean; version: number; revision: number }> {
  const response = await client.txn({
    compare: [{ result: 0, target: 0, key: lockKey, targetUnion: { $case: "version", value: BigInt(last.version) } }],
    success: [
      { request: { $case: "requestPut", value: { key: lockKey, value: encodeUTF8(String(last.revision)) } } },
      ...(record === undefined ? [] : [record.write()]),
    ],
    failure: [{ request: { $case: "requestRange", value: { key: lockKey } } }],
  });
  const revision = response.header?.revision ?? 0;
  if (response.succeeded) return { isMine: true, version: last.version + 1, revision };
  const first = response.responses[0]?.response;
  const present = first?.$case === "responseRange" ? first.value.kvs[0]?.version : undefined;
  return { isMine: false, version: Number(present ?? 0), revision };
}
