export type { CacheEvent, Selection } from "./cache-event.js";
export { CachedObject } from "./cached-object.js";
export { parseRequestInfo, type RequestInfo } from "./request-info.js";
export {
  type ListPage,
  type ListRange,
  type ObjectStorage,
  type StorageChange,
  StorageError,
  type StorageErrorCode,
  type StorageMessage,
  type StoredRecord,
} from "./storage.js";
export { WatchCache, type WatchCacheOptions, type Watcher, WatcherEnded, type WatchItem } from "./watch-cache.js";
