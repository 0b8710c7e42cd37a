// Lets an api-server continue the compaction schedule after a restart. Upstream's begins again, so one that is killed often never compacts.
//
// The record is a key whose value is the wall time of its own revision. Each turn of the compactor writes it.
import { type Clock, delay } from "@lenj/base";
import { decodeUTF8, encodeUTF8 } from "@lenj/base/bytes";
import type { EtcdClient } from "@lenj/etcd-client";
import { type CompactionRecord, lockKey, type Operation } from "./compactor.js";

const recordKey = encodeUTF8("compact_time_key");
/** The start has more urgent work, for this share of an interval: 10 s by default. */
const startShare = 1 / 30;

export function compactionRecord(client: EtcdClient, clock: Clock): CompactionRecord {
  const write = (): Operation => ({
    request: { $case: "requestPut", value: { key: recordKey, value: encodeUTF8(String(clock.wallMs())) } },
  });
  return {
    write,
    async resume(intervalMs, signal) {
      await delay(clock, intervalMs * startShare, signal);
      const [lock] = (await client.range({ key: lockKey })).kvs;
      const [record] = (await client.range({ key: recordKey })).kvs;
      const version = Number(lock?.version ?? 0);
      const ageMs = record === undefined ? Number.NaN : clock.wallMs() - Number(decodeUTF8(record.value));
      // An api-server that keeps no record may have had a turn since.
      if (record !== undefined && ageMs >= 0 && record.modRevision >= (lock?.modRevision ?? 0))
        return { version, revision: record.modRevision, waitMs: Math.max(0, intervalMs - ageMs) };
      const { header } = await client.txn({ compare: [], success: [write()], failure: [] });
      return { version, revision: header?.revision ?? 0, waitMs: intervalMs };
    },
  };
}
