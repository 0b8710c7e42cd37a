// The resources of this server at one moment, by the names under which requests ask for them.
//
// Owns:  nothing; a snapshot never changes. Another set of resources is another snapshot (see live-resources.ts).
import { type GroupVersionKind, newInternalError, type ResourceDeclaration, type Subresource } from "@lenj/apimachinery";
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
  /** In the order of discovery. Snapshots share the lists of unchanged groups, so a change does not cost more with each definition. */
  readonly byGroup: ReadonlyMap<string, readonly ServedResource[]>;
  #all: readonly ServedResource[] | undefined;
  #groups: readonly DiscoveryGroup[] | undefined;

  constructor(byGroup: ServedResources["byGroup"] = new Map()) {
    this.byGroup = byGroup;
  }

  get all(): readonly ServedResource[] {
    return (this.#all ??= [...this.byGroup.values()].flat());
  }

  get groups(): readonly DiscoveryGroup[] {
    return (this.#groups ??= groupDeclarations(this.all.flatMap(discovered)));
  }

  find(group: string, version: string, resource: string): ServedResource | undefined {
    return this.byGroup.get(group)?.find(({ declaration }) => declaration.plural === resource && declaration.gvk.version === version);
  }

  /** The first served version of a resource. */
  preferred(group: string, resource: string): ServedResource | undefined {
    return this.byGroup.get(group)?.find(({ declaration }) => declaration.plural === resource);
  }

  byKind({ group, version, kind }: GroupVersionKind): ServedResource | undefined {
    return this.byGroup.get(group)?.find(({ declaration: { gvk } }) => gvk.kind === kind && gvk.version === version);
  }

  hasGroupVersion(group: string, version: string): boolean {
    return this.byGroup.get(group)?.some(({ declaration }) => declaration.gvk.version === version) === true;
  }

  group(name: string): DiscoveryGroup | undefined {
    return this.groups.find((group) => group.name === name);
  }
}

function discovered({ declaration, listing }: ServedResource): ResourceDeclaration[] {
  if (listing === undefined) return [declaration];
  return listing === "hidden" ? [] : [{ ...declaration, verbs: ["delete", "deletecollection", "get", "list", "watch"] }];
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
