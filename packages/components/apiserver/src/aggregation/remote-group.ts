// What an extension server says of itself, in the form of this server's own discovery.
import { compareKubeVersions, formatAPIVersion, isJSONObject } from "@lenj/apimachinery";

/** One group and version that another server answers. */
export interface RemoteVersion {
  readonly group: string;
  readonly version: string;
  /** As the aggregated form of discovery lists them. */
  readonly resources: readonly object[];
  /** Stale: the server did not answer lately, and nobody knows what it has. */
  readonly freshness: "Current" | "Stale";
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

/** Throws Error when `document` is no APIResourceList. */
export function aggregatedFrom(document: unknown, { group, version }: Pick<RemoteVersion, "group" | "version">): object[] {
  const listed = isJSONObject(document) ? document["resources"] : undefined;
  if (!Array.isArray(listed)) throw new Error(`no list of resources at /apis/${formatAPIVersion(group, version)}`);
  const all = listed as unknown as LegacyResource[];
  const kindOf = (resource: LegacyResource): object => ({
    group: resource.group || group,
    version: resource.version || version,
    kind: resource.kind ?? "",
  });
  return all
    .filter(({ name = "" }) => name !== "" && !name.includes("/"))
    .map((resource) => {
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

interface GroupDiscovery {
  readonly metadata: { readonly name: string };
  readonly versions: readonly { readonly version: string }[];
}

/** An APIGroupDiscoveryList with the versions of other servers in it; they replace this server's own of the same name. */
export function withRemoteVersions(document: object, remote: readonly RemoteVersion[]): object {
  const { items } = document as { items: readonly GroupDiscovery[] };
  const known = new Set(items.map(({ metadata }) => metadata.name));
  const added = [...new Set(remote.map(({ group }) => group))].filter((group) => !known.has(group));
  const groups = [...items, ...added.map((name): GroupDiscovery => ({ metadata: { name }, versions: [] }))];
  return {
    ...document,
    items: groups.map((group) => {
      const own = remote.filter((version) => version.group === group.metadata.name);
      if (own.length === 0) return group;
      const others = group.versions.filter(({ version }) => !own.some((one) => one.version === version));
      const versions = own.map(({ version, resources, freshness }) => ({ version, resources, freshness }));
      return { ...group, versions: [...others, ...versions].sort((a, b) => compareKubeVersions(a.version, b.version)) };
    }),
  };
}

interface LegacyGroup {
  readonly name: string;
  readonly versions: readonly { readonly groupVersion: string; readonly version: string }[];
  readonly preferredVersion?: unknown;
}

/** The same for an APIGroupList. */
export function withRemoteGroups(document: object, remote: readonly RemoteVersion[]): object {
  const { groups } = document as { groups: readonly LegacyGroup[] };
  const names = [...new Set([...groups.map(({ name }) => name), ...remote.map(({ group }) => group)])];
  return {
    ...document,
    groups: names.map((name) => {
      const known = groups.find((group) => group.name === name);
      const own = remote.filter(({ group }) => group === name);
      if (known !== undefined && own.length === 0) return known;
      const versions = [...new Set([...(known?.versions ?? []).map(({ version }) => version), ...own.map(({ version }) => version)])]
        .sort(compareKubeVersions)
        .map((version) => ({ groupVersion: formatAPIVersion(name, version), version }));
      return { name, versions, preferredVersion: versions[0] };
    }),
  };
}
