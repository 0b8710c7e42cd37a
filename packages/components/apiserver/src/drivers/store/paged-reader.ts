// Reads a range of the store in requests of bounded size. A member reads and encodes a response in one step, and a large one makes it miss
// probes and heartbeats.
//
// P1. Lenj's store ends a response at the byte limit. etcd can only limit keys, so the number of keys starts low, at most doubles, and
//     follows the largest value of the last response.
// P2. After a request that got no response, the byte limit is lower. It recovers gradually.
// P3. All requests of a page read the same revision.
import { concatBytes, copyBytes, encodeUTF8 } from "@lenj/base/bytes";
import { type EtcdClient, prefixEnd } from "@lenj/etcd-client";
import type { mvccpb } from "@lenj/proto/etcd";
import { isStorageError, type ListPage, type ListRange } from "../../core/storage.js";

export const pageBytesMax = 4 * 1024 * 1024;
const pageBytesMin = 64 * 1024;
const shrinkFactor = 4;
const growthFactor = 1.25;
/** What a value is assumed to have before any was seen: the limit of a Secret or ConfigMap. */
const assumedValueBytes = 1024 * 1024;
/** Large values can follow small ones without warning, so etcd is never asked for more keys than this... */
const etcdKeysMax = 32;
/** ...or than this share of the rest, because it counts the rest for each request. */
const etcdShareMax = 1 / 256;
const requestTimeoutMs = 60_000;

type Page = Omit<ListPage, "records"> & { readonly pairs: readonly mvccpb.KeyValue[] };

export class PagedReader {
  #bytesMax = pageBytesMax;

  /** `range` rejects with StorageError. */
  constructor(private readonly range: EtcdClient["range"]) {}

  async read({ prefix, startKey = prefix, limit = 0, revision }: ListRange, signal: AbortSignal | undefined): Promise<Page> {
    const bytesMax = this.#bytesMax;
    const rangeEnd = prefixEnd(encodeUTF8(prefix));
    const keysWanted = limit > 0 ? limit : Number.MAX_SAFE_INTEGER;
    const pairs: mvccpb.KeyValue[] = [];
    let key = encodeUTF8(startKey);
    let etcdKeys = Math.ceil(bytesMax / assumedValueBytes);
    for (let bytes = 0; ;) {
      const keysMax = keysWanted - pairs.length;
      const { header, kvs, more, count } = await this.#request(
        { key, rangeEnd, limit: Math.min(keysMax, etcdKeys), revision: revision ?? 0 },
        { timeoutMs: requestTimeoutMs, page: { keysMax, bytesMax }, ...(signal !== undefined && { signal }) },
      );
      revision ??= header?.revision ?? 0;
      const total = pairs.length + count;
      let largest = 1;
      for (const pair of kvs) {
        pairs.push(pair);
        bytes += pair.value.length;
        largest = Math.max(largest, pair.value.length);
      }
      const last = kvs.at(-1);
      if (!more || last === undefined || pairs.length >= keysWanted || (limit > 0 && bytes >= bytesMax / 2))
        return { pairs, revision, more, count: total };
      key = concatBytes([last.key, copyBytes([0])]);
      etcdKeys = Math.ceil(Math.min(2 * etcdKeys, bytesMax / largest, Math.max(etcdKeysMax, count * etcdShareMax)));
    }
  }

  async #request(...args: Parameters<EtcdClient["range"]>): ReturnType<EtcdClient["range"]> {
    try {
      const response = await this.range(...args);
      if (response.more) this.#bytesMax = Math.min(pageBytesMax, Math.ceil(this.#bytesMax * growthFactor));
      return response;
    } catch (error) {
      if (isStorageError(error, "UNAVAILABLE") || isStorageError(error, "TOO_LARGE"))
        this.#bytesMax = Math.max(pageBytesMin, Math.ceil(this.#bytesMax / shrinkFactor));
      throw error;
    }
  }
}
