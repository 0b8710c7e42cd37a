export type { Backend, Table } from "./backend.js";
export { isMvccError, MvccError, type MvccErrorCode } from "./errors.js";
export { crc32c, DataHash } from "./hash.js";
export { endOfKeys, isInRange, type Key, type KeyRange, keyFromBytes, keyRangeFromWire, keyToBytes } from "./key-range.js";
export {
  type KeyEvent,
  KeySpace,
  type RangeOptions,
  type RangeResult,
} from "./key-space.js";
export {
  decodeKeyValue,
  type EncodedKeyValue,
  encodeKeyValue,
  isTombstone,
  type KeyValue,
} from "./key-value.js";
export { LeaseTable, noLease } from "./lease/lease-table.js";
export {
  decodeMain,
  encodeRevision,
  encodeUint64,
  readUint64,
  revisionBytes,
  writeUint64,
} from "./revision.js";
export { type Watcher, WatchHub, type WatchSink } from "./watch/watch-hub.js";
export { WriteTransaction } from "./write-transaction.js";
