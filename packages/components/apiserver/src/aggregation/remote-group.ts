// What an extension server says of itself, in the form of this server's own discovery.
import { isJSONObject } from "@lenj/apimachinery";
import type { AggregatedDiscovery, ListedVersion } from "../core/discovery.js";

/** One group and version that another server answers. */
export interface RemoteVersion extends ListedVersion {
  /** Where its OpenAPI document is, relative to either server; undefined when it has none. */
  readonly openapiURL?: string | undefined;
}

interface LegacyResource {
  readonly name?: string;
  readonly singularName?: string;
  readonly namespaced?: boolean;
  readonly group?: string;
  readonly version?: string;
  readonly kind?: string;
  readonly verbs?: readonly string[];
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

/** From an APIGroupDiscoveryList; undefined for any other document. */
export function resourcesOfAggregated(document: unknown, { group, version }: RemoteVersion): readonly object[] | undefined {
  if (!isJSONObject(document) || document["kind"] !== "APIGroupDiscoveryList") return undefined;
  const { items } = document as Partial<AggregatedDiscovery>;
  const listed = items?.find(({ metadata }) => metadata.name === group)?.versions.find((each) => each.version === version);
  // Older clients crash on an entry without it.
  const responseKind = { group: "", version: "", kind: "" };
  return (listed?.resources ?? []).map(({ subresources, ...resource }: { subresources?: object[] }) => ({
    responseKind,
    ...resource,
    ...(subresources && { subresources: subresources.map((subresource) => ({ responseKind, ...subresource })) }),
  }));
}

/** From an APIResourceList; undefined for any other document. */
export function resourcesOfLegacy(document: unknown): object[] | undefined {
  const listed = isJSONObject(document) ? document["resources"] : undefined;
  if (!Array.isArray(listed)) return undefined;
  const all = listed as unknown as LegacyResource[];
  const kindOf = ({ group = "", version = "", kind = "" }: LegacyResource): object => ({ group, version, kind });
  const parents = new Map(all.flatMap((resource) => (resource.name && !resource.name.includes("/") ? [[resource.name, resource]] : [])));
  // A subresource may lack its resource, as all of custom.metrics.k8s.io do.
  for (const { name = "", namespaced = false } of all) {
    const [parent = ""] = name.split("/");
    if (parent !== "" && !parents.has(parent)) parents.set(parent, { name: parent, namespaced });
  }
  return [...parents.values()].map((resource) => {
    const prefix = `${resource.name}/`;
    const subresources = all
      .filter(({ name }) => name?.startsWith(prefix))
      .map((sub) => ({ subresource: sub.name?.slice(prefix.length), responseKind: kindOf(sub), verbs: sub.verbs ?? [] }));
    return {
      resource: resource.name,
      responseKind: kindOf(resource),
      scope: resource.namespaced === true ? "Namespaced" : "Cluster",
      singularResource: resource.singularName ?? "",
      verbs: resource.verbs ?? [],
      ...(resource.shortNames && { shortNames: resource.shortNames }),
      ...(resource.categories && { categories: resource.categories }),
      ...(subresources.length > 0 && { subresources }),
    };
  });
}

/** The index at /openapi/v3 with the documents of other servers. */
export function withRemoteDocuments(index: object, remote: readonly RemoteVersion[]): object {
  const own = (index as { paths: object }).paths;
  const others = remote.flatMap(({ group, version, openapiURL }) =>
    openapiURL === undefined ? [] : [[`apis/${group}/${version}`, { serverRelativeURL: openapiURL }] as const],
  );
  return { ...index, paths: { ...own, ...Object.fromEntries(others) } };
}
