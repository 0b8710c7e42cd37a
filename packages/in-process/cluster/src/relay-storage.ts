import type { ObjectStorage } from "@lenj/apiserver/core";

/** The same storage as a plain object, whose methods can be replaced one by one. */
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
