// The exports that also run in a browser. index.ts adds those that need Node.js.
export {
  EtcdError,
  etcdErrorFromStatus,
  formatRejection,
  isEtcdError,
  isRejection,
} from "./errors.js";
export type { CallOptions, EtcdClient, WatchMessage } from "./etcd-client.js";
export { prefixEnd } from "./prefix-end.js";
