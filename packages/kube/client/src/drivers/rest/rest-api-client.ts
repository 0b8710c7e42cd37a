// ApiClient over the Kubernetes REST API in JSON: works against any conforming api-server.

import type { Clock } from "@lenj/base";
import { messageOf, readStart } from "@lenj/base";
import type { metav1 } from "@lenj/proto/k8s";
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
} from "../../api-client.js";
import { causeHeader, formatCause, type WriteCause } from "../../cause.js";
import type { ClientConfig } from "../../config/client-config.js";
import { type Discovery, type DiscoveryClient, type GroupDiscoveryList, parseDiscovery } from "../../discovery/discovery.js";
import { ApiError, apiErrorFromBody, unavailableError } from "../../errors.js";
import { encodeDeleteOptions } from "../delete-options.js";
import { encodeBody, encodeUnrounded, mayBeRounded } from "../encode-body.js";
import { type Credentials, ExecCredentials } from "../exec-credentials.js";
import { authorizationBy, createAuthorization, type TokenSource } from "../token-source.js";
import { HttpConnection, type HttpResponse } from "./http-connection.js";
import { readLines } from "./read-lines.js";
import { objectPath, resourcePath } from "./resource-path.js";

const AGGREGATED_DISCOVERY = ["v2", "v2beta1"]
  .map((version) => `application/json;g=apidiscovery.k8s.io;v=${version};as=APIGroupDiscoveryList`)
  .concat("application/json")
  .join(",");
const UNARY_DEADLINE_MS = 60_000;

const patchContentTypes: Readonly<Record<Patch["type"], string>> = {
  json: "application/json-patch+json",
  merge: "application/merge-patch+json",
  strategic: "application/strategic-merge-patch+json",
  apply: "application/apply-patch+yaml",
};

interface Call {
  readonly method: string;
  readonly path: string;
  readonly body?: string;
  readonly contentType?: string;
  readonly accept?: string;
  readonly cause?: WriteCause | undefined;
  readonly headers?: Readonly<Record<string, string | string[]>>;
  readonly signal?: AbortSignal | undefined;
}

export class RestApiClient implements ApiClient, DiscoveryClient {
  readonly #config: ClientConfig;
  readonly #authorization: () => string | undefined;
  readonly #exec: ExecCredentials | undefined;
  /** With the client certificate that it was opened for. */
  #connection: { readonly certificate: string | undefined; readonly http: HttpConnection };
  readonly #userAgent: string;
  readonly #clock: Clock;
  readonly #isShared: boolean;

  /** `shared`: the connection of another client, for one who shows a token of its own. */
  constructor(config: ClientConfig, clock: Clock, shared?: { readonly http: HttpConnection; readonly token: TokenSource }) {
    this.#config = config;
    this.#isShared = shared !== undefined;
    this.#connection = { certificate: config.clientCertificateData, http: shared?.http ?? new HttpConnection(config, clock) };
    this.#authorization = shared === undefined ? createAuthorization(config, clock) : authorizationBy(shared.token);
    this.#exec = config.exec === undefined ? undefined : new ExecCredentials(config.exec, clock);
    this.#userAgent = config.userAgent ?? "lenj";
    this.#clock = clock;
  }

  /** A client on the same connection that shows a token of its own; closing it closes nothing. */
  withToken(token: TokenSource): ApiClient {
    return new RestApiClient(this.#config, this.#clock, { http: this.#connection.http, token });
  }

  async get<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, options?: GetOptions): Promise<T> {
    return this.#json<T>({
      method: "GET",
      path: objectPath(gvr, { ...key, subresource: options?.subresource, query: options?.query ?? {} }),
      signal: options?.signal,
    });
  }

  async list<T extends KubeObject>(gvr: GroupVersionResource, options: ListOptions = {}): Promise<ListResult<T>> {
    const { namespace, signal, cause: _, ...query } = options;
    type List = KubeObject & { items?: T[] | null; metadata?: metav1.ListMeta };
    const list = await this.#json<List>({ method: "GET", path: resourcePath(gvr, { namespace, query: { ...query } }), signal });
    const next = list.metadata?.continue;
    return {
      items: list.items ?? [],
      resourceVersion: list.metadata?.resourceVersion ?? "",
      ...(next !== undefined && next !== "" && { continue: next }),
    };
  }

  async *watch<T extends KubeObject>(gvr: GroupVersionResource, options: WatchOptions = {}): AsyncGenerator<WatchEvent<T>, void> {
    const query = {
      watch: true,
      labelSelector: options.labelSelector,
      fieldSelector: options.fieldSelector,
      resourceVersion: options.resourceVersion,
      allowWatchBookmarks: options.allowBookmarks,
      timeoutSeconds: options.timeoutSeconds,
      ...(options.sendInitialEvents === true && { sendInitialEvents: true, resourceVersionMatch: "NotOlderThan" }),
    };
    const path = resourcePath(gvr, { namespace: options.namespace, query });
    const response = await this.send({ method: "GET", path, signal: options.signal });
    if (response.code !== 200) throw apiErrorFromBody(response.code, await readBody(response));
    try {
      for await (const line of readLines(response.body)) yield JSON.parse(line) as WatchEvent<T>;
    } catch (error) {
      options.signal?.throwIfAborted();
      throw error instanceof ApiError ? error : unavailableError(messageOf(error), error);
    } finally {
      response.body.on("error", () => {});
      response.body.destroy();
    }
  }

  create<T extends KubeObject, R extends KubeObject = T>(gvr: GroupVersionResource, object: T, options: CreateOptions = {}): Promise<R> {
    const namespace = options.namespace ?? object.metadata?.namespace;
    const path = resourcePath(gvr, { namespace, name: options.name, subresource: options.subresource, query: queryOf(options) });
    return this.#json<R>({ method: "POST", path, body: encodeBody(object), cause: options.cause, signal: options.signal });
  }

  async update<T extends KubeObject>(gvr: GroupVersionResource, object: T, options: WriteOptions = {}): Promise<T> {
    const { namespace, name } = object.metadata ?? {};
    const path = resourcePath(gvr, { namespace, name, subresource: options.subresource, query: queryOf(options) });
    let body = encodeBody(object);
    const read = () => this.#json({ method: "GET", path: resourcePath(gvr, { namespace, name }), signal: options.signal }, String);
    if (mayBeRounded(body)) body = await encodeUnrounded(object, read());
    return this.#json<T>({ method: "PUT", path, body, cause: options.cause, signal: options.signal });
  }

  async patch<T extends KubeObject>(gvr: GroupVersionResource, key: ObjectKey, patch: Patch, options: WriteOptions = {}): Promise<T> {
    // For other writes the server takes this default from the user agent itself.
    const fieldManager = options.fieldManager ?? (patch.type === "apply" ? this.#userAgent.split("/")[0] : undefined);
    const query = { ...queryOf(options), fieldManager, ...(patch.force === true && { force: true }) };
    const path = objectPath(gvr, { ...key, subresource: options.subresource, query });
    return this.#json<T>({
      method: "PATCH",
      path,
      body: encodeBody(patch.body),
      cause: options.cause,
      contentType: patchContentTypes[patch.type],
      signal: options.signal,
    });
  }

  async delete(gvr: GroupVersionResource, key: ObjectKey, options: DeleteOptions = {}): Promise<void> {
    await this.#json({
      method: "DELETE",
      path: objectPath(gvr, key),
      body: encodeDeleteOptions(options),
      cause: options.cause,
      signal: options.signal,
    });
  }

  async deleteCollection(gvr: GroupVersionResource, select: SelectOptions, options: DeleteOptions = {}): Promise<void> {
    const { namespace, ...query } = select;
    await this.#json({
      method: "DELETE",
      path: resourcePath(gvr, { namespace, query: { ...query } }),
      body: encodeDeleteOptions(options),
      cause: options.cause,
      signal: options.signal,
    });
  }

  async discover({ signal }: CallOptions = {}): Promise<Discovery> {
    const read = (path: string): Promise<GroupDiscoveryList> =>
      this.#json<GroupDiscoveryList>({ method: "GET", path, accept: AGGREGATED_DISCOVERY, signal });
    return parseDiscovery([await read("/api"), await read("/apis")]);
  }

  async close(): Promise<void> {
    if (!this.#isShared) await this.#connection.http.close();
  }

  async #json<T>(call: Call, parse: (body: string) => T = JSON.parse): Promise<T> {
    const deadline = new AbortController();
    const timer = this.#clock.after(UNARY_DEADLINE_MS, () =>
      deadline.abort(unavailableError("context deadline exceeded while awaiting a response")),
    );
    const signal = call.signal === undefined ? deadline.signal : AbortSignal.any([call.signal, deadline.signal]);
    try {
      const response = await this.send({ ...call, signal });
      const body = await readBody(response);
      if (response.code < 200 || response.code > 299) throw apiErrorFromBody(response.code, body);
      return parse(body);
    } catch (error) {
      signal.throwIfAborted();
      throw error instanceof ApiError ? error : unavailableError(messageOf(error), error);
    } finally {
      timer.cancel();
    }
  }

  /** Sends any request with the credentials of the configuration. Resolves for every HTTP status. */
  async send(call: Call): Promise<HttpResponse> {
    const credentials = await this.#credentials();
    const authorization = credentials?.token === undefined ? this.#authorization() : `Bearer ${credentials.token}`;
    const headers = {
      accept: call.accept ?? "application/json",
      "user-agent": this.#userAgent,
      ...(call.body !== undefined && { "content-type": call.contentType ?? "application/json" }),
      ...(authorization !== undefined && { authorization }),
      ...(call.cause !== undefined && { [causeHeader]: formatCause(call.cause) }),
      ...call.headers,
    };
    try {
      const response = await this.#connectionFor(credentials).send({
        method: call.method,
        path: call.path,
        headers,
        ...(call.body !== undefined && { body: call.body }),
        signal: call.signal,
      });
      if (response.code === 401 && credentials !== undefined) this.#exec?.refuse(credentials);
      return response;
    } catch (error) {
      call.signal?.throwIfAborted();
      throw unavailableError(messageOf(error), error);
    }
  }

  async #credentials(): Promise<Credentials | undefined> {
    try {
      return await this.#exec?.get();
    } catch (error) {
      throw unavailableError(messageOf(error), error);
    }
  }

  /** A new client certificate needs a new connection; calls under way end on the old one. */
  #connectionFor(credentials: Credentials | undefined): HttpConnection {
    const { clientCertificateData = this.#config.clientCertificateData, clientKeyData = this.#config.clientKeyData } = credentials ?? {};
    if (clientCertificateData === this.#connection.certificate || clientCertificateData === undefined || clientKeyData === undefined) {
      return this.#connection.http;
    }
    const old = this.#connection.http;
    this.#clock.after(UNARY_DEADLINE_MS, () => void old.close());
    const config = { ...this.#config, clientCertificateData, clientKeyData };
    this.#connection = { certificate: clientCertificateData, http: new HttpConnection(config, this.#clock) };
    return this.#connection.http;
  }
}

function queryOf(options: WriteOptions): Record<string, string | undefined> {
  return {
    dryRun: options.dryRun === true ? "All" : undefined,
    fieldManager: options.fieldManager,
    fieldValidation: options.fieldValidation,
  };
}

const readBody = async ({ body }: HttpResponse): Promise<string> =>
  String(await readStart(body as AsyncIterable<Buffer>, Number.POSITIVE_INFINITY));
