// The exports that also run in a browser. index.ts adds those that need Node.js.
export type {
  ApiClient,
  CallOptions,
  CreateOptions,
  DeleteOptions,
  GetOptions,
  GroupVersionResource,
  KubeObject,
  ListOptions,
  ListResult,
  ObjectKey,
  ObjectOf,
  Patch,
  SelectOptions,
  TypedApiClient,
  TypedResource,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "./api-client.js";
export type { ClientConfig, ExecConfig } from "./config/client-config.js";
export { formatKubeconfig, type KubeconfigParts } from "./config/format-kubeconfig.js";
export type { Discovery, DiscoveryClient, ServedResource } from "./discovery/discovery.js";
export {
  ApiError,
  apiErrorFromBody,
  isAlreadyExists,
  isApiError,
  isConflict,
  isExpired,
  isForbidden,
  isInvalid,
  isNamespaceTerminating,
  isNotFound,
  isOutdatedWrite,
  isTooManyRequests,
  isUnavailable,
  unavailableError,
} from "./errors.js";
export { type EventRecorder, type EventRecorderOptions, EventSink, type EventType, referenceTo } from "./events/event-recorder.js";
// For sibling packages.
export { Backoff, type BackoffOptions } from "./informer/backoff.js";
export { deepFreeze } from "./informer/deep-freeze.js";
export type { FactoryInformer, Informer, InformerHandler } from "./informer/informer.js";
export { dropManagedFields, InformerFactory, type InformerFactoryOptions, type InformerOptions } from "./informer/informer-factory.js";
export { type IndexFunction, type Lister, ObjectStore } from "./informer/object-store.js";
export { type ApiRequest, InterceptedClient, type Interceptor, intercept, isWrite, type Verb } from "./interceptor.js";
export { limitRate, type RequestRate, requestRateOf } from "./rate-limit.js";
export { apiVersionOf, objectName, parseObjectName, qualifiedResource, resources } from "./resources.js";
export type { Namespaced, NamespacedMeta, NamespacedResource, Stored, StoredApiClient, StoredMeta, StoredOf } from "./stored.js";
export type { RenewedToken } from "./token-client.js";
