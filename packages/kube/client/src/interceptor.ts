// Interceptors: one place to observe, delay, refuse or reroute every request of an ApiClient.
import type {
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
  Patch,
  SelectOptions,
  WatchEvent,
  WatchOptions,
  WriteOptions,
} from "./api-client.js";

/** The verb of a request, spelled as in RBAC rules. */
export type Verb = "get" | "list" | "watch" | "create" | "update" | "patch" | "delete" | "deletecollection";

/** One call of an {@link ApiClient} method that has not been sent yet. `Response` is what that method returns. */
export interface ApiRequest<Response> {
  readonly verb: Verb;
  readonly resource: GroupVersionResource;
  readonly subresource: string | undefined;
  /** Undefined for a cluster-scoped resource and for a request across all namespaces. */
  readonly namespace: string | undefined;
  /** Undefined for a request on a collection and for a create with `generateName`. */
  readonly name: string | undefined;
  /** The object of a create or update, or the body of a patch. It belongs to the caller: do not modify it. */
  readonly body: unknown;
  /** The caller's options, as passed. */
  readonly options: CallOptions | undefined;
  /**
   * Sends the request with `client`. Call it once to pass the request on, again to retry, or never to refuse it.
   * `override.signal` replaces the caller's signal; undefined removes it.
   */
  send(client: ApiClient, override?: SignalOverride): Response;
}

interface SignalOverride {
  readonly signal: AbortSignal | undefined;
}

/** Handles the requests of an {@link InterceptedClient}. What a method returns or throws is what the caller gets. */
export interface Interceptor {
  /** Handles every verb except `watch`. */
  unary<R>(request: ApiRequest<Promise<R>>): Promise<R>;
  watch<T>(request: ApiRequest<AsyncIterable<WatchEvent<T>>>): AsyncIterable<WatchEvent<T>>;
  close(): Promise<void>;
}

/** Whether a request can change something on the server. */
export const isWrite = ({ verb }: { readonly verb: Verb }): boolean => verb !== "get" && verb !== "list" && verb !== "watch";

/**
 * Wraps `client` in an interceptor. Whatever the interceptor has no method for goes straight to `client`.
 *
 * @example
 * const readOnly = intercept(client, {
 *   unary: (request) => (isWrite(request) ? Promise.reject(new Error("read-only client")) : request.send(client)),
 * });
 */
export function intercept(client: ApiClient, interceptor: Partial<Interceptor>): ApiClient {
  return new InterceptedClient({
    unary: interceptor.unary?.bind(interceptor) ?? ((request) => request.send(client)),
    watch: interceptor.watch?.bind(interceptor) ?? ((request) => request.send(client)),
    close: interceptor.close?.bind(interceptor) ?? (() => client.close()),
  });
}

/** An ApiClient that hands every request to an interceptor. Use it directly when there is no single client to wrap. */
export class InterceptedClient implements ApiClient {
  readonly #interceptor: Interceptor;

  constructor(interceptor: Interceptor) {
    this.#interceptor = interceptor;
  }

  get<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, options?: GetOptions): Promise<T> {
    return this.#interceptor.unary(request("get", gvr, key, undefined, options, (client, sent) => client.get<T>(gvr, key, sent)));
  }

  list<T extends KubeObject>(gvr: GroupVersionResource, options?: ListOptions): Promise<ListResult<T>> {
    return this.#interceptor.unary(request("list", gvr, options, undefined, options, (client, sent) => client.list<T>(gvr, sent)));
  }

  watch<T extends KubeObject>(gvr: GroupVersionResource, options?: WatchOptions): AsyncIterable<WatchEvent<T>> {
    return this.#interceptor.watch(request("watch", gvr, options, undefined, options, (client, sent) => client.watch<T>(gvr, sent)));
  }

  create<T extends KubeObject, R extends KubeObject = T>(gvr: GroupVersionResource, object: T, options?: CreateOptions): Promise<R> {
    const target = { namespace: options?.namespace ?? object.metadata?.namespace, name: options?.name ?? object.metadata?.name };
    return this.#interceptor.unary(
      request("create", gvr, target, object, options, (client, sent) => client.create<T, R>(gvr, object, sent)),
    );
  }

  update<T extends KubeObject>(gvr: GroupVersionResource, object: T, options?: WriteOptions): Promise<T> {
    return this.#interceptor.unary(
      request("update", gvr, object.metadata, object, options, (client, sent) => client.update(gvr, object, sent)),
    );
  }

  patch<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, patch: Patch, options?: WriteOptions): Promise<T> {
    return this.#interceptor.unary(
      request("patch", gvr, key, patch.body, options, (client, sent) => client.patch<T>(gvr, key, patch, sent)),
    );
  }

  delete(gvr: GroupVersionResource, key: ObjectKey, options?: DeleteOptions): Promise<void> {
    return this.#interceptor.unary(request("delete", gvr, key, undefined, options, (client, sent) => client.delete(gvr, key, sent)));
  }

  deleteCollection(gvr: GroupVersionResource, select: SelectOptions, options?: DeleteOptions): Promise<void> {
    return this.#interceptor.unary(
      request("deletecollection", gvr, select, undefined, options, (client, sent) => client.deleteCollection(gvr, select, sent)),
    );
  }

  close(): Promise<void> {
    return this.#interceptor.close();
  }
}

function request<Response, Options extends CallOptions & { readonly subresource?: string }>(
  verb: Verb,
  resource: GroupVersionResource,
  target: { readonly namespace?: string | undefined; readonly name?: string | undefined } | undefined,
  body: unknown,
  options: Options | undefined,
  send: (client: ApiClient, options: Options | undefined) => Response,
): ApiRequest<Response> {
  return {
    verb,
    resource,
    subresource: options?.subresource,
    namespace: target?.namespace,
    name: target?.name,
    body,
    options,
    send: (client, override) => send(client, override === undefined ? options : withSignal(options, override.signal)),
  };
}

function withSignal<Options extends CallOptions>(options: Options | undefined, signal: AbortSignal | undefined): Options {
  const { signal: _replaced, ...rest } = options ?? {};
  return (signal === undefined ? rest : { ...rest, signal }) as Options;
}
