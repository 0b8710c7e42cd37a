// The types of `Cluster.intercept`, `dropResponse` and `holdWatch`.

/** An authorized request for a resource. Parts that it does not have are empty strings. */
export interface HookedRequest {
  /** Such as "admin", "kube-controller-manager" or "system:serviceaccount:default:operator". */
  readonly user: string;
  /** get, list, watch, create, update, patch, delete or deletecollection. */
  readonly verb: string;
  /** Empty for the core group. */
  readonly group: string;
  /** The plural name, with the subresource if there is one: "pods", "pods/status". */
  readonly resource: string;
  readonly namespace: string;
  /** Empty for the creation of an object, whose name is in the request's body. */
  readonly name: string;
}

/** Selects the requests that have all the given values. `user` also accepts "serviceaccount/[NAMESPACE/]NAME". */
export type RequestFilter = Partial<HookedRequest>;

/** The request waits for the handler. Return an HTTP status from 400 to 599 to reject the request, or nothing to let it proceed. */
export type RequestHandler = (request: HookedRequest) => number | void | Promise<number | void>;

export interface HookOptions {
  /** How many requests the hook affects. Default: all for `intercept`, and 1 for `dropResponse`. */
  readonly times?: number;
}

/** An installed hook. It stays in place when the api-server restarts. */
export interface Hook {
  /** The requests or watches that it has affected, in order. */
  readonly requests: readonly HookedRequest[];
  /** Removes the hook. Held watch events are then delivered in order. */
  remove(): void;
}
