// The set of resources that this server has, which changes while it runs.
//
// Owns:  the present snapshot, and the caches of what is in it.
// L1. A snapshot is swapped as a whole; who holds an older one goes on with what it has.
// L2. The caches of a resource end when it leaves the set. Requests that still hold it read from the store.
import { formatAPIVersion, type KubernetesObject, type ResourceDeclaration } from "@lenj/apimachinery";
import { type Clock, getOrInsert, type Logger } from "@lenj/base";
import type { ObjectCodec } from "../core/codec.js";
import type { ObjectStorage } from "../core/storage.js";
import type { ResourceExtension } from "../handlers/extension.js";
import type { TimeSlicer } from "../request/time-slicer.js";
import { ObjectStore } from "./object-store.js";
import { PastEvents } from "./past-events.js";
import { type Listing, type ServedResource, ServedResources } from "./served-resources.js";
import type { FedResource, StoreFeed } from "./store-feed.js";
import { builtinVersions, formOver, type VersionSource } from "./version-form.js";
import { VersionView } from "./version-view.js";
import { WrittenStates } from "./written-states.js";

export interface FedStore {
  readonly storage: ObjectStorage;
  readonly feed: StoreFeed;
}

export interface LiveResourcesOptions extends FedStore {
  /** Stores that have the built-in resources named, as `GROUP/RESOURCE`, in place of the main one. */
  readonly separateStores: readonly (FedStore & { readonly resources: readonly string[] })[];
  readonly clock: Clock;
  readonly slicer: TimeSlicer;
  readonly logger: Logger;
  /** Ends with a slash. */
  readonly keyRoot: string;
}

/** Resources that come and go together. */
interface Member {
  readonly resources: readonly ServedResource[];
  readonly fed: readonly FedResource[];
}

export class LiveResources {
  readonly #options: LiveResourcesOptions;
  /** By name: "" for the server's own, and otherwise GROUP/RESOURCE. */
  readonly #members = new Map<string, Member>();
  readonly #namesByGroup = new Map<string, Set<string>>();
  /** What is served of each group that has not changed since the last snapshot. */
  readonly #lists = new Map<string, readonly ServedResource[]>();
  #extensions: ReadonlyMap<string, ResourceExtension> = new Map();
  /** Undefined after a change, until somebody asks: a server with a thousand definitions begins with as many changes. */
  #current: ServedResources | undefined;
  readonly #listings = new Map<string, Listing>();
  readonly #observers = new Set<() => void>();

  constructor(options: LiveResourcesOptions) {
    this.#options = options;
  }

  get current(): ServedResources {
    return (this.#current ??= this.#snapshot());
  }

  /** The resources that are there whatever the store says. Declarations with one storage prefix share their objects. */
  addBuiltins(declarations: readonly ResourceDeclaration[], codec: ObjectCodec): void {
    const kept = new Map<string, ResourceDeclaration[]>();
    for (const declaration of declarations) {
      if (declaration.storage === undefined) continue;
      const { prefix } = declaration.storage;
      kept.set(prefix, [...(kept.get(prefix) ?? []), declaration]);
    }
    const served = new Map<ResourceDeclaration, ServedResource>();
    const fed: FedResource[] = [];
    for (const versions of kept.values()) {
      const names = versions.map(({ gvk, plural }) => `${gvk.group}/${plural}`);
      const store = this.#options.separateStores.find(({ resources }) => resources.some((name) => names.includes(name)));
      const made = this.#serve(builtinVersions(codec, versions), store);
      fed.push(made.fed);
      for (const resource of made.resources) served.set(resource.declaration, resource);
    }
    const resources = declarations.map(
      (declaration) =>
        served.get(declaration) ?? {
          declaration,
          codec,
          store: undefined,
          extension: undefined,
          convert: (object: KubernetesObject) => object,
        },
    );
    this.#members.set("", { resources, fed });
    this.#publish();
  }

  /** Serves `versions` under `name`, in place of what was served under it; none end that. They share one place in the store. */
  replace(name: string, versions: readonly VersionSource[]): void {
    const former = this.#members.get(name);
    const names = getOrInsert(this.#namesByGroup, groupOf(name), () => new Set<string>());
    if (versions.length === 0) {
      this.#members.delete(name);
      names.delete(name);
      if (names.size === 0) this.#namesByGroup.delete(groupOf(name));
    } else {
      names.add(name);
      const { resources, fed } = this.#serve(versions);
      this.#members.set(name, { resources, fed: [fed] });
    }
    this.#publish(name);
    if (former !== undefined) this.#end(former);
  }

  /** How discovery and OpenAPI show what is served under `name`. Undefined: as it is. */
  setListing(name: string, listing: Listing | undefined): void {
    if (this.#listings.get(name) === listing) return;
    if (listing === undefined) this.#listings.delete(name);
    else this.#listings.set(name, listing);
    this.#publish(name);
  }

  servedUnder(name: string): readonly ServedResource[] {
    return this.#members.get(name)?.resources ?? [];
  }

  /** Resources to work on that nobody is served; `close` ends their caches. */
  open(versions: readonly VersionSource[]): { readonly resources: readonly ServedResource[]; close(): void } {
    const { resources, fed } = this.#serve(versions);
    return { resources, close: () => this.#end({ resources, fed: [fed] }) };
  }

  /** What some resources do beside writing, by `<group>/<resource>`. */
  extend(extensions: ReadonlyMap<string, ResourceExtension>): void {
    this.#extensions = new Map([...this.#extensions, ...extensions]);
    this.#publish();
  }

  /** Calls back after every change of the set; returns the function that ends it. */
  observe(onChange: () => void): () => void {
    this.#observers.add(onChange);
    return () => this.#observers.delete(onChange);
  }

  /** Ends all watches; the caches go on. */
  endWatchers(): void {
    for (const feed of this.#feeds) feed.history.close();
    for (const { store } of this.current.all) store?.cache.endWatchers();
  }

  close(): void {
    for (const member of this.#members.values()) this.#end(member);
  }

  get #feeds(): StoreFeed[] {
    return [this.#options, ...this.#options.separateStores].map(({ feed }) => feed);
  }

  #serve(
    sources: readonly VersionSource[],
    { storage, feed }: FedStore = this.#options,
  ): { resources: ServedResource[]; fed: FedResource } {
    const { clock, slicer, logger, keyRoot } = this.#options;
    const versions = sources.map((source) => ({ ...source, form: formOver(storage, source.form) }));
    const views = versions.map(({ declaration, form }) => {
      const { group, version } = declaration.gvk;
      const name = `${declaration.plural}.${formatAPIVersion(group, version)}`;
      const indexOf = declaration.selectableFields.find(({ isIndexed }) => isIndexed === true)?.value;
      return new VersionView({ form, feed, clock, logger, name, onOverflow: () => feed.read(fed), indexOf });
    });
    const written = versions.length === 1 && versions[0]?.form.isDirect === true ? new WrittenStates() : undefined;
    const unreadable = new Map<string, string>();
    const fed: FedResource = { prefix: versions[0]?.declaration.storage?.prefix ?? "", views, written, unreadable };
    feed.add(fed);
    const resources = versions.map(({ declaration, codec, form, convert, extension }, position): ServedResource => {
      const view = views[position] as VersionView;
      const store = new ObjectStore({
        declaration,
        form,
        storage,
        slicer,
        keyRoot,
        cache: view.cache,
        past: new PastEvents({ history: feed.history, form, keyPrefix: `${keyRoot}${fed.prefix}/`, clock, logger }),
        freshness: view,
        written,
        unreadable,
      });
      return { declaration, codec, store, extension, convert };
    });
    return { resources, fed };
  }

  #end({ fed }: Member): void {
    for (const one of fed) {
      for (const feed of this.#feeds) feed.remove(one);
      for (const view of one.views) view.close();
    }
  }

  /** `name`: the only member that has changed. */
  #publish(name = ""): void {
    this.#current = undefined;
    if (name === "") this.#lists.clear();
    else this.#lists.delete(groupOf(name));
    for (const observer of this.#observers) observer();
  }

  #snapshot(): ServedResources {
    const builtin = this.servedUnder("").map(({ declaration }) => declaration.gvk.group);
    const custom = [...this.#namesByGroup.keys()]
      .map((group) => `${group}/`)
      .sort()
      .map(groupOf);
    const groups = [...new Set([...builtin, ...custom])];
    return new ServedResources(new Map(groups.map((group) => [group, getOrInsert(this.#lists, group, () => this.#list(group))])));
  }

  #list(group: string): ServedResource[] {
    return ["", ...[...(this.#namesByGroup.get(group) ?? [])].sort()].flatMap((name) =>
      this.servedUnder(name)
        .filter(({ declaration }) => declaration.gvk.group === group)
        .map((resource) => {
          const extension = this.#extensions.get(`${group}/${resource.declaration.plural}`) ?? resource.extension;
          const listing = this.#listings.get(name);
          return extension === resource.extension && listing === undefined ? resource : { ...resource, extension, listing };
        }),
    );
  }
}

const groupOf = (name: string): string => name.slice(0, name.indexOf("/"));
