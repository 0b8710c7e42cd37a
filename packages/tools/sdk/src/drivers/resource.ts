// The typed calls of one kind.
import { setTimeout as sleep } from "node:timers/promises";
import { ignoring, SystemClock, SystemRandom } from "@lenj/base";
import {
  type ApiClient,
  type WriteOptions as ApiWriteOptions,
  apiVersionOf,
  InformerFactory,
  isApiError,
  isNotFound,
  type KubeObject,
  type ObjectKey,
  type ServedResource,
  type Stored,
} from "@lenj/client";
import { readManifests } from "@lenj/client/manifests";

export const pollMs = 100;

/** An object, YAML or JSON text, or the path of a file. It may omit `apiVersion` and `kind`. An unknown field is an error. */
export type Manifest<T> = T | string | URL;

export interface Selector {
  /** Such as "app=web". */
  readonly labelSelector?: string;
  /** Such as "spec.nodeName=node-1". */
  readonly fieldSelector?: string;
}

export interface WriteOptions extends Pick<ApiWriteOptions, "dryRun" | "signal"> {
  /** Writes the status subresource. */
  readonly status?: boolean;
  /** The owner of the written fields. Default: "lenj-sdk". */
  readonly fieldManager?: string;
  /** Makes an apply take over the fields of other managers, instead of failing with a conflict. */
  readonly force?: boolean;
}

export type EventType = "ADDED" | "MODIFIED" | "DELETED";

/** A cache that a watch keeps current. Do not modify its objects. */
export interface Informer<T> {
  list(): readonly T[];
  /** The namespace of a cluster-scoped object is "". */
  get(namespace: string, name: string): T | undefined;
  /** Closing the client does this too. */
  close(): Promise<void>;
}

interface Ports {
  readonly api: ApiClient;
  readonly informers: Set<InformerFactory>;
  readonly discover: () => Promise<ServedResource>;
}

/** The objects of one kind in one namespace. A request that fails rejects with `ApiError`; an unknown kind, a bad manifest or a timeout with `Error`. */
export class Resource<T extends KubeObject> {
  readonly #ports: Ports;

  constructor(
    ports: Ports,
    readonly namespace: string,
  ) {
    this.#ports = ports;
  }

  /** The resource in another namespace. For lists and informers, "" means all namespaces. */
  in(namespace: string): Resource<T> {
    return new Resource(this.#ports, namespace);
  }

  async get(name: string, options: { readonly signal?: AbortSignal } = {}): Promise<Stored<T>> {
    const [served, place] = await this.#locate();
    return this.#ports.api.get(served, { ...place, name }, options);
  }

  async list(selector: Selector = {}): Promise<Stored<T>[]> {
    const [served, place] = await this.#locate();
    return (await this.#ports.api.list<Stored<T>>(served, { ...place, ...selector })).items;
  }

  async create(manifest: Manifest<T>, options: WriteOptions = {}): Promise<Stored<T>> {
    return this.#ports.api.create(...(await this.#read(manifest)), optionsOf(options));
  }

  /** Replaces an object. Rejects with `isConflict` if the object has changed since it was read. */
  async update(changed: Manifest<T>, options: WriteOptions = {}): Promise<Stored<T>> {
    return this.#ports.api.update(...(await this.#read(changed)), optionsOf(options));
  }

  /** Creates or updates an object with server-side apply. */
  async apply(manifest: Manifest<T>, { force = false, ...options }: WriteOptions = {}): Promise<Stored<T>> {
    const [served, body] = await this.#read(manifest);
    if (!body.metadata.name) return this.create(body, options);
    return this.#ports.api.patch(served, body.metadata as ObjectKey, { type: "apply", force, body }, optionsOf(options));
  }

  /**
   * Merges a partial manifest into an object (RFC 7386). An array is a JSON Patch (RFC 6902). `strategic` also merges lists, such as
   * containers; only built-in kinds support it.
   */
  async patch(name: string, patch: Manifest<object>, options: WriteOptions & { readonly strategic?: boolean } = {}): Promise<Stored<T>> {
    const [served, place] = await this.#locate();
    const type = Array.isArray(patch) ? "json" : options.strategic ? "strategic" : "merge";
    return this.#ports.api.patch(served, { ...place, name }, { type, body: type === "json" ? patch : readOne(patch) }, optionsOf(options));
  }

  /** Deletes an object and, in the background, its dependents. It does not wait for finalizers. */
  async delete(name: string): Promise<void> {
    const [served, place] = await this.#locate();
    await this.#ports.api.delete(served, { ...place, name }, { propagationPolicy: "Background" });
  }

  /** Polls until the object exists and meets the condition, also through outages of the api-server. */
  async wait(name: string, condition: (object: Stored<T>) => unknown = () => true, { timeoutMs = 120_000 } = {}): Promise<Stored<T>> {
    let last = "no response";
    for (const signal = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), 2 ** 31 - 1)); !signal.aborted; await sleep(pollMs)) {
      try {
        const object = await this.get(name, { signal });
        if (await condition(object)) return object;
        last = JSON.stringify("status" in object ? object.status : object);
      } catch (error) {
        if (signal.aborted) break;
        if (!isNotFound(error) && !isTransient(error)) throw error;
        last = (error as Error).message;
      }
    }
    throw new Error(`Waited ${timeoutMs / 1_000} s for ${JSON.stringify(name)}. Last seen: ${last}`);
  }

  /**
   * Resolves when the cache is filled. The informer resumes broken watches with backoff. If its resource version has expired, it lists
   * again and reports the differences. The handler is called after the cache has changed, starting with the existing objects.
   */
  async informer(handler?: (event: EventType, object: Stored<T>) => void, selector: Selector = {}): Promise<Informer<Stored<T>>> {
    const { api, informers } = this.#ports;
    const [served, place] = await this.#locate();
    // The informer would retry a missing permission or an invalid selector forever.
    await api.list(served, { ...place, ...selector, limit: 1 }).catch(ignoring(isTransient));
    const factory = new InformerFactory({ client: api, clock: new SystemClock(), random: new SystemRandom() });
    const informer = factory.informer<Stored<T>>(served, { ...place, ...selector });
    const notify = (event: EventType, object: Stored<T>): void => {
      try {
        handler?.(event, object);
      } catch (error) {
        process.emitWarning(error instanceof Error ? error : String(error));
      }
    };
    informer.addHandler({
      onAdd: (object) => notify("ADDED", object),
      onUpdate: (_, object) => notify("MODIFIED", object),
      onDelete: (object) => notify("DELETED", object),
    });
    informers.add(factory);
    factory.start();
    const close = (): Promise<void> => factory.close().finally(() => informers.delete(factory));
    await factory.waitForSync(AbortSignal.timeout(90_000)).catch(async (cause: unknown) => {
      await close();
      throw new Error(`The informer of ${served.resource} has not synced in 90 s`, { cause });
    });
    const { lister } = informer;
    return { list: () => lister.list(), get: (namespace, name) => lister.get(namespace || undefined, name), close };
  }

  async #locate(namespace = this.namespace): Promise<[ServedResource, Omit<ObjectKey, "name">]> {
    const served = await this.#ports.discover();
    return [served, served.namespaced && namespace !== "" ? { namespace } : {}];
  }

  async #read(manifest: Manifest<T>): Promise<[ServedResource, Stored<T>]> {
    const object = readOne(manifest);
    const { namespace, ...metadata } = object.metadata ?? {};
    const [served, place] = await this.#locate(namespace || undefined);
    const { kind = served.kind } = object;
    if (kind !== served.kind) throw new Error(`The manifest is a ${kind}, not a ${served.kind}`);
    return [served, { apiVersion: apiVersionOf(served), kind, ...object, metadata: { ...metadata, ...place } } as Stored<T>];
  }
}

const isTransient = (error: unknown): boolean => isApiError(error) && (error.code === 0 || error.code === 429 || error.code >= 500);

function optionsOf({ status, ...options }: WriteOptions): ApiWriteOptions {
  return { fieldManager: "lenj-sdk", fieldValidation: "Strict", ...options, ...(status && { subresource: "status" }) };
}

function readOne(manifest: Manifest<KubeObject>): KubeObject {
  const objects = readManifests(manifest, { exactIntegers: true });
  if (objects.length !== 1) throw new Error(`The manifest has ${objects.length} objects instead of one: use client.apply for several`);
  return objects[0] as KubeObject;
}
