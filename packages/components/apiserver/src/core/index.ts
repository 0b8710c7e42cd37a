export { parseRequestInfo, type RequestInfo } from "./request-info.js";
export {
  type ListPage,
  type ListRange,
  type ObjectStorage,
  type StorageChange,
  StorageError,
  type StorageMessage,
  type StoredRecord,
} from "./storage.js";
