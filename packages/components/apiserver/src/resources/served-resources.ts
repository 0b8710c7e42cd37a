// The resources of this server at one moment, by the names under which requests ask for them.
//
// Owns:  nothing; a snapshot never changes. Another set of resources is another snapshot (see live-resources.ts).
import { formatAPIVersion, type GroupVersionKind, newInternalError, type ResourceDeclaration, type Subresource } from "@lenj/apimachinery";
import type { ObjectCodec } from "../core/codec.js";
import { type DiscoveryGroup, groupDeclarations } from "../core/discovery.js";
import type { ResourceExtension } from "../handlers/extension.js";
import type { ObjectStore } from "./object-store.js";
import type { Convert } from "./version-form.js";

/** Absent from discovery and OpenAPI, or in discovery without the verbs that write. */
export type Listing = "hidden" | "terminating";

/** One resource in one version, with everything that a request to it needs. */
export interface ServedResource {
  readonly declaration: ResourceDeclaration;
  /** Bodies of this resource and its subresources to objects and back. */
  readonly codec: ObjectCodec;
  /** Its objects in this version's form; undefined for kinds that are answered and not kept. */
  readonly store: ObjectStore | undefined;
  readonly extension: ResourceExtension | undefined;
  readonly listing?: Listing | undefined;
  /** Between the versions of this resource; a promise only where a webhook converts. */
  readonly convert: Convert;
}

/** What a request is addressed to. Its call holds it from the start, so that it ends on the definition with which it began. */
export interface Endpoint {
  readonly resource: ServedResource;
  /** That of the resource. */
  readonly declaration: ResourceDeclaration;
  readonly subresource: Subresource | undefined;
}

export class ServedResources {
  readonly all: readonly ServedResource[];
  readonly groups: readonly DiscoveryGroup[];
  readonly #byName = new Map<string, ServedResource>();
  readonly #byGroupResource = new Map<string, ServedResource>();
  readonly #byKind = new Map<string, ServedResource>();
  readonly #byGroup: ReadonlyMap<string, DiscoveryGroup>;
  readonly #groupVersions = new Set<string>();

  constructor(all: readonly ServedResource[]) {
    this.all = all;
    this.groups = groupDeclarations(all.flatMap(discovered));
    this.#byGroup = new Map(this.groups.map((group) => [group.name, group]));
    for (const resource of all) {
      const { gvk, plural } = resource.declaration;
      const groupVersion = formatAPIVersion(gvk.group, gvk.version);
      this.#groupVersions.add(groupVersion);
      setFirst(this.#byName, `${groupVersion}/${plural}`, resource);
      setFirst(this.#byGroupResource, `${gvk.group}/${plural}`, resource);
      setFirst(this.#byKind, `${groupVersion}/${gvk.kind}`, resource);
    }
  }

  find(group: string, version: string, resource: string): ServedResource | undefined {
    return this.#byName.get(`${formatAPIVersion(group, version)}/${resource}`);
  }

  /** The first served version of a resource. */
  preferred(group: string, resource: string): ServedResource | undefined {
    return this.#byGroupResource.get(`${group}/${resource}`);
  }

  byKind({ group, version, kind }: GroupVersionKind): ServedResource | undefined {
    return this.#byKind.get(`${formatAPIVersion(group, version)}/${kind}`);
  }

  hasGroupVersion(group: string, version: string): boolean {
    return this.#groupVersions.has(formatAPIVersion(group, version));
  }

  group(name: string): DiscoveryGroup | undefined {
    return this.#byGroup.get(name);
  }
}

function discovered({ declaration, listing }: ServedResource): ResourceDeclaration[] {
  if (listing === undefined) return [declaration];
  return listing === "hidden" ? [] : [{ ...declaration, verbs: ["delete", "deletecollection", "get", "list", "watch"] }];
}

function setFirst<T>(map: Map<string, T>, key: string, value: T): void {
  if (!map.has(key)) map.set(key, value);
}

export function endpointOf(resource: ServedResource, subresource?: Subresource): Endpoint {
  return { resource, declaration: resource.declaration, subresource };
}

export function findSubresource(declaration: ResourceDeclaration, name: string): Subresource | undefined {
  return declaration.subresources.find((subresource) => subresource.name === name);
}

/** Throws when the resource is not kept: callers ask only for those that have storage. */
export function storeOf({ declaration, store }: Pick<ServedResource, "declaration" | "store">): ObjectStore {
  if (store === undefined) throw newInternalError(new Error(`resource ${declaration.plural} has no storage`));
  return store;
}
