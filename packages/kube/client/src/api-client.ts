// The interface to the api-server, independent of the transport.
import type { metav1 } from "@lenj/proto/k8s";
import type { WriteCause } from "./cause.js";

/** Identifies a resource. `resources` has the common ones; for any other, write the three fields. */
export interface GroupVersionResource {
  /** Empty for the core group. */
  readonly group: string;
  readonly version: string;
  /** Plural, lower case: "pods". */
  readonly resource: string;
}

/** A resource whose object type is known to the compiler. */
export interface TypedResource<T extends KubeObject> extends GroupVersionResource {
  /** Exists only for the compiler; always undefined at run time. */
  readonly objectType?: T;
}

/** The object type of a resource: `ObjectOf<typeof resources.deployments>` is Deployment. */
export type ObjectOf<Resource extends TypedResource<KubeObject>> = Exclude<Resource["objectType"], undefined>;

/** Any API object in its JSON form. Plain data: no classes, no Date objects. */
export interface KubeObject {
  apiVersion?: string;
  kind?: string;
  metadata?: metav1.ObjectMeta;
}

/** Names one object. `namespace` is absent for cluster-scoped resources. */
export interface ObjectKey {
  readonly namespace?: string;
  readonly name: string;
}

export interface CallOptions {
  /** Aborting it rejects the call with the signal's reason. A write that was already sent may still take effect. */
  readonly signal?: AbortSignal;
  /** Recorded in the API server's journal of writes. Reads ignore it. Default: the cause is unknown. */
  readonly cause?: WriteCause | undefined;
}

export interface GetOptions extends CallOptions {
  /** Such as "status" or "scale". Default: the object itself. */
  readonly subresource?: string;
  /** Extra query parameters for an aggregated API server. Only REST carries them. */
  readonly query?: Readonly<Record<string, string>>;
}

export interface SelectOptions {
  /** Default: all namespaces. */
  readonly namespace?: string;
  /** Such as "app=web,tier in (a,b)". Default: all objects. */
  readonly labelSelector?: string;
  /** Such as "spec.nodeName=node-1". Each resource supports only a few fields. Default: all objects. */
  readonly fieldSelector?: string;
}

export interface ListOptions extends SelectOptions, CallOptions {
  /** The maximum number of items in one page. Default: no limit. */
  readonly limit?: number;
  /** The previous page's `continue` token. If it is too old, the call fails with `isExpired`. */
  readonly continue?: string;
  /** Default: a consistent read of the latest state. "0" accepts any state, possibly a stale one from a cache. */
  readonly resourceVersion?: string;
  /** Whether the list must be at exactly `resourceVersion`, or at least as recent. */
  readonly resourceVersionMatch?: "Exact" | "NotOlderThan";
}

export interface ListResult<T> {
  readonly items: T[];
  /** The version of the list. Watch from it to get every later change. */
  readonly resourceVersion: string;
  /** Present if there are more pages. */
  readonly continue?: string;
}

export interface WatchOptions extends SelectOptions, CallOptions {
  /** Reports changes after this version. Default: ADDED events for the current objects, then their changes. */
  readonly resourceVersion?: string;
  /** Lets the server send BOOKMARK events, which carry only a newer resource version to resume from. Default: false. */
  readonly allowBookmarks?: boolean;
  /** Sends the current objects first, then, with `allowBookmarks`, a bookmark annotated `k8s.io/initial-events-end`. Default: false. */
  readonly sendInitialEvents?: boolean;
  /** The server ends the watch normally after this many seconds. Default: the server chooses. */
  readonly timeoutSeconds?: number;
}

/** A DELETED event carries the last state of the object. ERROR is the last event; code 410 means that you must list again. */
export type WatchEvent<T> =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED"; readonly object: T }
  | { readonly type: "BOOKMARK"; readonly object: KubeObject }
  | { readonly type: "ERROR"; readonly object: metav1.Status };

export interface WriteOptions extends CallOptions {
  /** Such as "status", "scale" or "eviction". Default: the object itself. */
  readonly subresource?: string;
  /** Runs admission and validation and returns the result, but persists nothing. Default: false. */
  readonly dryRun?: boolean;
  /** The owner of the written fields in `metadata.managedFields`. Default: the first part of the config's `userAgent`, or "lenj". */
  readonly fieldManager?: string;
  /** What the server does with unknown or duplicate fields. Default: "Warn". */
  readonly fieldValidation?: "Strict" | "Warn" | "Ignore";
}

export interface CreateOptions extends WriteOptions {
  /** Default: the object's own namespace. */
  readonly namespace?: string;
  /** Parent object, for subresources such as pods/binding, pods/eviction and serviceaccounts/token. */
  readonly name?: string;
}

export interface Patch {
  /** JSON Patch (RFC 6902), JSON Merge Patch (RFC 7386), strategic merge patch (built-in kinds only), or server-side apply. */
  readonly type: "json" | "merge" | "strategic" | "apply";
  /** Plain data, not serialized: an array of operations for "json", otherwise a partial object. */
  readonly body: unknown;
  /** For "apply" only: takes over fields that other managers own instead of failing with a conflict. Default: false. */
  readonly force?: boolean;
}

export interface DeleteOptions extends CallOptions {
  /** Runs admission and checks the preconditions, but deletes nothing. Default: false. */
  readonly dryRun?: boolean;
  /** Time for a graceful termination; 0 deletes immediately. Default: the object's own setting, such as a pod's 30 s. */
  readonly gracePeriodSeconds?: number;
  /** Whether dependents are kept, deleted afterwards, or deleted first. Default: the resource's own, usually Background. */
  readonly propagationPolicy?: "Orphan" | "Background" | "Foreground";
  /** The call fails with a conflict unless the object still has these values. */
  readonly preconditions?: { readonly uid?: string; readonly resourceVersion?: string };
}

/**
 * A client of the api-server. Calls reject with an `ApiError`. If the server responded, its `code`, `reason` and `status` are those of the
 * Status object. If it did not, the code is 0, the reason is "Unavailable", and a write may or may not have taken effect.
 */
export interface ApiClient {
  /** Reads one object. Rejects with `isNotFound` if it does not exist. */
  get<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, options?: GetOptions): Promise<T>;
  /** Reads the selected objects, or one page of them if `limit` is set. */
  list<T extends KubeObject>(gvr: GroupVersionResource, options?: ListOptions): Promise<ListResult<T>>;
  /** Ends when the server ends the stream, and throws when it breaks; an informer reconnects for you. Leaving the loop cancels it. */
  watch<T extends KubeObject>(gvr: GroupVersionResource, options?: WatchOptions): AsyncIterable<WatchEvent<T>>;
  /** Returns the created object, or the response of a subresource. Rejects with `isAlreadyExists` if the name is taken. */
  create<T extends KubeObject, R extends KubeObject = T>(gvr: GroupVersionResource, object: T, options?: CreateOptions): Promise<R>;
  /** Replaces the object. Rejects with `isConflict` if its `metadata.resourceVersion` is out of date: read it again and retry. */
  update<T extends KubeObject>(gvr: GroupVersionResource, object: T, options?: WriteOptions): Promise<T>;
  /** Returns the patched object. To make the patch conditional, include `metadata.resourceVersion` in it. */
  patch<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, patch: Patch, options?: WriteOptions): Promise<T>;
  /** Resolves when the deletion is accepted. With finalizers or a grace period, the object still exists for a while. */
  delete(gvr: GroupVersionResource, key: ObjectKey, options?: DeleteOptions): Promise<void>;
  /** Deletes all selected objects. It is not atomic. */
  deleteCollection(gvr: GroupVersionResource, select: SelectOptions, options?: DeleteOptions): Promise<void>;
  /** Closes the connections, which otherwise keep the process alive. */
  close(): Promise<void>;
}

/** An ApiClient that infers object types from resources: a Deployment for `resources.deployments`. See also `StoredApiClient`. */
export interface TypedApiClient extends ApiClient {
  get<T extends KubeObject>(resource: TypedResource<T>, key: ObjectKey, options?: GetOptions): Promise<T>;
  list<T extends KubeObject>(resource: TypedResource<T>, options?: ListOptions): Promise<ListResult<T>>;
  watch<T extends KubeObject>(resource: TypedResource<T>, options?: WatchOptions): AsyncIterable<WatchEvent<T>>;
  patch<T extends KubeObject>(resource: TypedResource<T>, key: ObjectKey, patch: Patch, options?: WriteOptions): Promise<T>;
}
