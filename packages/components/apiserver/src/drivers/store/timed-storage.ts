// Adds each call of the store to the timing of the request that makes it.
import type { ObjectStorage, StorageCallOptions } from "../../core/storage.js";
import { timings } from "../../request/timing.js";

const attributes = { "rpc.system.name": "grpc" };

function timed<T>(method: "Range" | "Txn", options: StorageCallOptions | undefined, send: () => Promise<T>): Promise<T> {
  const timing = options?.signal && timings.get(options.signal);
  return timing === undefined ? send() : timing.call("etcd", `etcdserverpb.KV/${method}`, attributes, send);
}

export const timedStorage = (storage: ObjectStorage): ObjectStorage => ({
  get: (key, options) => timed("Range", options, () => storage.get(key, options)),
  list: (range, options) => timed("Range", options, () => storage.list(range, options)),
  currentRevision: (options) => timed("Range", options, () => storage.currentRevision(options)),
  create: (key, value, options) => timed("Txn", options, () => storage.create(key, value, options)),
  replace: (key, value, revision, options) => timed("Txn", options, () => storage.replace(key, value, revision, options)),
  delete: (key, revision, options) => timed("Txn", options, () => storage.delete(key, revision, options)),
  watch: (...call) => storage.watch(...call),
  requestProgress: () => storage.requestProgress(),
});
