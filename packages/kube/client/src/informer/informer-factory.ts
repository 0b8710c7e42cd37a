// Creates one informer per resource and selection, and owns the reflectors that feed them.
import { type Clock, type Logger, type Notifier, type Random, silentLogger, TaskGroup } from "@lenj/base";
import type { ApiClient, GroupVersionResource, KubeObject, SelectOptions, TypedResource } from "../api-client.js";
import { qualifiedResource } from "../resources.js";
import type { StoredOf } from "../stored.js";
import { type FactoryInformer, SharedInformer } from "./informer.js";
import { Reflector } from "./reflector.js";

export interface InformerFactoryOptions {
  readonly client: ApiClient;
  readonly clock: Clock;
  /** The source of jitter for reconnects and watch timeouts. */
  readonly random: Random;
  /** Receives rejected watches and exceptions of handlers. Default: silent. */
  readonly logger?: Logger;
  /** Deep-freezes cached objects so that modifying one throws. Meant for tests. Default: false. */
  readonly freeze?: boolean;
}

export interface InformerOptions<T extends KubeObject> extends SelectOptions {
  /**
   * Reduces objects before they are cached; it may modify its argument. Default: `dropManagedFields`, which halves memory use (an update
   * without them leaves the server's unchanged). Callers share a cache only if they pass the same function.
   */
  readonly transform?: (object: T) => T;
}

interface Entry {
  readonly informer: SharedInformer<KubeObject>;
  readonly reflector: Reflector<KubeObject>;
  readonly stop: AbortController;
  isStarted: boolean;
}

/** Shares informers within a process. Request the informers, call `start()`, await `waitForSync()`, and finally `close()`. */
export class InformerFactory {
  readonly #options: InformerFactoryOptions;
  readonly #logger: Logger;
  readonly #entries = new Map<string, Entry>();
  readonly #tasks = new TaskGroup();
  readonly #unanswered = new Set<Notifier>();
  /** In order of their first use: the position is part of the key. */
  readonly #transforms: unknown[] = [undefined];

  constructor(options: InformerFactoryOptions) {
    this.#options = options;
    this.#logger = options.logger ?? silentLogger;
  }

  /** Resolves with the error if a reflector crashes. API errors never stop one. */
  get failed(): Promise<Error> {
    return this.#tasks.failed;
  }

  /** Like {@link informer}, with the object type taken from the resource: `forResource(resources.pods)` caches `Namespaced<Pod>`. */
  forResource<R extends TypedResource<KubeObject>>(resource: R, options?: InformerOptions<StoredOf<R>>): FactoryInformer<StoredOf<R>> {
    return this.informer(resource, options);
  }

  /** Returns the shared informer of a resource and selection, creating it if needed. A new informer runs after the next `start()`. */
  informer<T extends KubeObject>(resource: GroupVersionResource, options: InformerOptions<T> = {}): FactoryInformer<T> {
    const { transform, ...select } = options;
    const id = this.#idOf(resource, options);
    let entry = this.#entries.get(id);
    if (entry === undefined) {
      const informer = new SharedInformer<KubeObject>({
        resource,
        logger: this.#logger,
        transform: (transform as ((object: KubeObject) => KubeObject) | undefined) ?? dropManagedFields,
        ...(this.#options.freeze !== undefined && { freeze: this.#options.freeze }),
        listLive: async ({ namespace, signal }) => {
          if (select.namespace && namespace && select.namespace !== namespace) return [];
          return (await this.#options.client.list(resource, { ...select, ...(namespace && { namespace }), signal })).items;
        },
      });
      entry = {
        informer,
        reflector: new Reflector(informer, select, { ...this.#options, logger: this.#logger, unanswered: this.#unanswered }),
        stop: new AbortController(),
        isStarted: false,
      };
      this.#entries.set(id, entry);
    }
    return entry.informer as unknown as FactoryInformer<T>;
  }

  /** The unfiltered, untransformed informer of a resource, if one was created. A caller that needs less can reuse it. */
  existing<T extends KubeObject>(resource: GroupVersionResource): FactoryInformer<T> | undefined {
    return this.#entries.get(this.#idOf(resource, {}))?.informer as unknown as FactoryInformer<T> | undefined;
  }

  /** Starts every informer that is not running yet. */
  start(): void {
    for (const [id, entry] of this.#entries) {
      if (entry.isStarted) continue;
      entry.isStarted = true;
      this.#tasks.run(`informer ${id}`, (signal) => {
        // AbortSignal.any() would be kept by Node.js until it is aborted, and with it all that an abandoned factory knows.
        signal.addEventListener("abort", () => entry.stop.abort(signal.reason), { once: true });
        return entry.reflector.run(entry.stop.signal);
      });
    }
  }

  /** Stops all informers of a resource that is no longer served. The next caller gets new ones. */
  forget(resource: GroupVersionResource): void {
    for (const [id, entry] of this.#entries) {
      if (!id.startsWith(`${resource.group}|${resource.version}|${resource.resource}|`)) continue;
      entry.stop.abort();
      this.#entries.delete(id);
    }
  }

  get hasSynced(): boolean {
    return [...this.#entries.values()].every((entry) => entry.informer.hasSynced);
  }

  /** Waits until every informer created so far has synced. Rejects when `signal` is aborted. */
  async waitForSync(signal: AbortSignal): Promise<void> {
    for (const { informer } of this.#entries.values()) await informer.whenSynced(signal);
  }

  /** The resources that have not synced yet, for health checks and logs. */
  unsynced(): string[] {
    return [...this.#entries.values()]
      .filter((entry) => !entry.informer.hasSynced)
      .map((entry) => qualifiedResource(entry.informer.resource));
  }

  /** Stops all informers. It does not close the client. */
  close(): Promise<void> {
    return this.#tasks.close();
  }

  #idOf<T extends KubeObject>({ group, version, resource }: GroupVersionResource, options: InformerOptions<T>): string {
    const { transform, namespace, labelSelector, fieldSelector } = options;
    if (!this.#transforms.includes(transform)) this.#transforms.push(transform);
    return [group, version, resource, namespace, labelSelector, fieldSelector, this.#transforms.indexOf(transform)].join("|");
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

export function dropManagedFields<T extends KubeObject>(object: T): T {
  if (object.metadata?.managedFields !== undefined) delete object.metadata.managedFields;
  return object;
}
