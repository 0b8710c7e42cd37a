// The resources of the cluster as one look at the api-server showed them.
import { type Discovery, qualifiedResource, type ServedResource } from "@lenj/client";

export type CatalogEntry = ServedResource;

export class ResourceCatalog {
  readonly entries: readonly CatalogEntry[];
  /** Group versions of which nobody knows what they hold. */
  readonly stale: readonly string[];
  readonly #byKind: ReadonlyMap<string, CatalogEntry>;

  constructor({ resources, stale }: Discovery = { resources: [], stale: [] }) {
    // Events of both groups are the same objects.
    this.entries = resources.filter((entry) => qualifiedResource(entry) !== "events.events.k8s.io");
    this.stale = stale;
    this.#byKind = new Map([...this.entries].reverse().map((entry) => [`${entry.group}/${entry.kind}`, entry]));
  }

  /** The entry an owner reference points to; any version of the kind counts. */
  findByKind(apiVersion: string, kind: string): CatalogEntry | undefined {
    const group = apiVersion.includes("/") ? apiVersion.slice(0, apiVersion.indexOf("/")) : "";
    return this.#byKind.get(`${group}/${kind}`);
  }

  /** Like client-go's RESTMapper for one version: that version must be served, and the kind may be in lower case. */
  findServed(apiVersion: string, kind: string): CatalogEntry | undefined {
    const [version = "", group = ""] = apiVersion.split("/").reverse();
    const entry = this.findByKind(apiVersion, kind) ?? this.entries.find((one) => one.group === group && one.kind.toLowerCase() === kind);
    return entry?.version === version || entry?.otherVersions?.includes(version) === true ? entry : undefined;
  }
}
