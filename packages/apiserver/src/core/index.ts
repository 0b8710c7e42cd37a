export type { CacheEvent, Selection } from "./cache-event.js";
export { CachedObject } from "./cached-object.js";
export { parseRequestInfo, type RequestInfo } from "./request-info.js";
export { type ObjectStorage, StorageError, type StorageErrorCode } from "./storage.js";
export { WatchCache, type WatchCacheOptions, type Watcher, WatcherEnded, type WatchItem } from "./watch-cache.js";
