// Requests to the API server, with impersonation, warnings and timeouts.
import { componentAgent, delay, ignoring, messageOf, startDeadline } from "@lenj/base";
import { ApiError, type GroupVersionResource, isNotFound, type KubeObject, unavailableError } from "@lenj/client";
import { readError } from "@lenj/client/raw/response-error";
import type { RawTransport } from "@lenj/client/raw/transport";
import { type PathParts, resourcePath } from "@lenj/client/rest/resource-path";
import type { metav1 } from "@lenj/proto/k8s";
import { type Process, readAll } from "@lenj/shell/process";
import type { CommandLine } from "../cli/flags.js";

import { formatJSON } from "../print/json.js";

export type Query = NonNullable<PathParts["query"]>;

/** An object, a subresource or a collection. */
export interface Address extends Omit<PathParts, "query"> {
  readonly type: GroupVersionResource;
}

export interface List<T = KubeObject> extends KubeObject {
  readonly items?: T[] | null;
}

interface RequestOptions {
  readonly body?: unknown;
  readonly contentType?: string;
  readonly accept?: string | undefined;
  readonly signal?: AbortSignal;
}

const patchTypes = {
  strategic: "application/strategic-merge-patch+json",
  merge: "application/merge-patch+json",
  json: "application/json-patch+json",
  apply: "application/apply-patch+yaml",
};

export const pathOf = (address: Address, query: Query = {}): string => resourcePath(address.type, { ...address, query });

/** The API server omits the kind from the items of a built-in list. */
export function itemsOf<T>({ apiVersion, kind, items }: List<T>): T[] {
  return (items ?? []).map((item) => ({ apiVersion, kind: kind?.replace(/List$/, ""), ...item }));
}

/** For `catch`. */
export const ignoreNotFound = ignoring(isNotFound);

export class Api {
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly #timeoutMs: number | undefined;
  readonly #verbosity: number;
  readonly #warnings = new Set<string>();

  constructor(
    private readonly transport: Pick<RawTransport, "request">,
    private readonly io: Process,
    flags: CommandLine,
  ) {
    const user = flags.text("as");
    this.#timeoutMs = flags.durationMs("request-timeout");
    this.#verbosity = flags.integer("v") ?? 0;
    this.headers = {
      "user-agent": componentAgent("kubectl"),
      ...(user !== undefined && { "impersonate-user": user }),
      ...(flags.has("as-group") && { "impersonate-group": flags.all("as-group") }),
    };
  }

  /** The body of a successful response. Throws ApiError. */
  async *stream(method: string, path: string, options: RequestOptions = {}): AsyncIterable<string> {
    const { body, contentType = "application/json", accept = "application/json, */*", signal = this.io.signal } = options;
    const deadline = this.#timeoutMs ? startDeadline(this.io.clock, this.#timeoutMs, signal) : undefined;
    try {
      const response = await this.transport.request({
        method,
        path,
        headers: { ...this.headers, accept, ...(body !== undefined && { "content-type": contentType }) },
        ...(body !== undefined && { body: formatJSON(body) }),
        signal: deadline?.signal ?? signal,
      });
      if (this.#verbosity >= 6) this.io.stderr(`"Response" verb="${method}" url="${path}" status=${response.status}\n`);
      this.#printWarnings(response.headers["warning"] ?? "");
      if (response.status >= 300) throw await readError(response);
      yield* response.body;
    } catch (error) {
      signal.throwIfAborted();
      if (deadline?.signal.aborted) throw unavailableError("context deadline exceeded");
      throw error instanceof ApiError ? error : unavailableError(messageOf(error), error);
    } finally {
      deadline?.cancel();
    }
  }

  /** Each line with its newline. The last may have none. */
  async *lines(path: string, options?: RequestOptions): AsyncIterable<string> {
    let pending = "";
    for await (const chunk of this.stream("GET", path, options)) {
      const lines = (pending + chunk).split("\n");
      pending = lines.pop() ?? "";
      for (const line of lines) yield `${line}\n`;
    }
    if (pending !== "") yield pending;
  }

  async json<T = KubeObject>(method: string, path: string, options?: RequestOptions): Promise<T> {
    return JSON.parse(await readAll(this.stream(method, path, options))) as T;
  }

  get<T = KubeObject>(address: Address): Promise<T> {
    return this.json("GET", pathOf(address));
  }

  async list<T = KubeObject>(address: Address, query?: Query): Promise<T[]> {
    return itemsOf(await this.json<List<T>>("GET", pathOf(address, query)));
  }

  create<T = KubeObject>({ type, namespace }: Address, body: object, query?: Query): Promise<T> {
    return this.json("POST", pathOf({ type, namespace }, query), { body });
  }

  patch(address: Address, type: keyof typeof patchTypes, body: unknown, query: Query): Promise<KubeObject> {
    return this.json("PATCH", pathOf(address, query), { body, contentType: patchTypes[type] });
  }

  async *watch<T>({ type, namespace, name }: Address, query: Query, options?: RequestOptions): AsyncIterable<{ type: string; object: T }> {
    const path = pathOf(
      { type, namespace },
      { ...query, watch: true, ...(name !== undefined && { fieldSelector: `metadata.name=${name}` }) },
    );
    for await (const line of this.lines(path, options)) {
      const event = JSON.parse(line) as { type: string; object: T };
      if (event.type === "ERROR") throw new ApiError(event.object as metav1.Status);
      yield event;
    }
  }

  /** Calls `isDone` with each state of an object (undefined if it does not exist), across API server outages. False after the timeout. */
  async until<T = KubeObject>(address: Address, timeoutMs: number, isDone: (object: T | undefined) => boolean): Promise<boolean> {
    if (timeoutMs <= 0) return isDone(await this.get<T>(address).catch(ignoreNotFound));
    const deadline = Number.isFinite(timeoutMs) ? startDeadline(this.io.clock, timeoutMs, this.io.signal) : undefined;
    const { signal } = deadline ?? this.io;
    try {
      while (!(await this.#listAndWatch(address, signal, isDone))) await delay(this.io.clock, retryDelayMs, signal);
      return true;
    } catch (error) {
      if (signal.aborted && !this.io.signal.aborted) return false;
      throw error;
    } finally {
      deadline?.cancel();
    }
  }

  /** False if the watch ended early. */
  async #listAndWatch<T>(address: Address, signal: AbortSignal, isDone: (object: T | undefined) => boolean): Promise<boolean> {
    try {
      const path = pathOf({ ...address, name: undefined }, { fieldSelector: `metadata.name=${address.name}` });
      const list = await this.json<List<T>>("GET", path, { signal });
      if (isDone(itemsOf(list)[0])) return true;
      for await (const { type, object } of this.watch<T>(address, { resourceVersion: list.metadata?.resourceVersion }, { signal }))
        if (isDone(type === "DELETED" ? undefined : object)) return true;
    } catch (error) {
      const isTransient = error instanceof ApiError && ([0, 410, 429].includes(error.code) || error.code >= 500);
      if (!isTransient) throw error;
    }
    return false;
  }

  #printWarnings(header: string): void {
    for (const [, text = ""] of header.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/g)) {
      if (!this.#warnings.has(text)) this.io.stderr(`Warning: ${text.replace(/\\(.)/g, "$1")}\n`);
      this.#warnings.add(text);
    }
  }
}

export const retryDelayMs = 1000;
