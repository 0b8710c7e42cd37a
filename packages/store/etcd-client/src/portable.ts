// The exports that also run in a browser. index.ts adds those that need Node.js.
export {
  EtcdError,
  type EtcdErrorCode,
  type EtcdErrorFacts,
  etcdErrorFromStatus,
  formatRejection,
  isEtcdError,
  isRejection,
} from "./errors.js";
export type { CallOptions, EtcdClient, EtcdClientOptions, EtcdTLS, PartialRequest, WatchMessage, WatchOptions } from "./etcd-client.js";
export { prefixEnd } from "./prefix-end.js";
