// The resources of the cluster as one look at the api-server showed them.
import { type Discovery, qualifiedResource, type ServedResource } from "@lenj/client";

export type CatalogEntry = ServedResource;

export class ResourceCatalog {
  readonly entries: readonly CatalogEntry[];
  /** Group versions of which nobody knows what they hold. */
  readonly stale: readonly string[];
  readonly #groupVersions: readonly string[];
  readonly #byKind: ReadonlyMap<string, CatalogEntry>;

  constructor({ resources, stale, groupVersions = [] }: Discovery = { resources: [], stale: [] }) {
    // Events of both groups are the same objects.
    this.entries = resources.filter((entry) => qualifiedResource(entry) !== "events.events.k8s.io");
    this.stale = stale;
    this.#groupVersions = groupVersions;
    this.#byKind = new Map([...this.entries].reverse().map((entry) => [`${entry.group}/${entry.kind}`, entry]));
  }

  /** The preferred one first. */
  versionsOf(group: string): string[] {
    return this.#groupVersions.filter((name) => name.startsWith(`${group}/`)).map((name) => name.slice(group.length + 1));
  }

  /** Like client-go's RESTMapper: any version of the kind counts, and the kind may be in lower case. */
  findByKind(apiVersion: string, kind: string): CatalogEntry | undefined {
    const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
    return this.#byKind.get(`${group}/${kind}`) ?? this.entries.find((one) => one.group === group && one.kind.toLowerCase() === kind);
  }

  /** The same for one version, which must be served. */
  findServed(apiVersion: string, kind: string): CatalogEntry | undefined {
    const version = apiVersion.slice(apiVersion.indexOf("/") + 1);
    const entry = this.findByKind(apiVersion, kind);
    return entry?.version === version || entry?.otherVersions?.includes(version) === true ? entry : undefined;
  }
}
