// What an api-server serves, from its aggregated discovery documents.
// Source: k8s.io/client-go discovery, KEP-3352 (every api-server since 1.27).
import type { GroupVersionResource } from "../api-client.js";

export interface ServedResource extends GroupVersionResource {
  readonly kind: string;
  readonly namespaced: boolean;
  readonly verbs: readonly string[];
  readonly subresources: readonly string[];
  readonly shortNames?: readonly string[];
  /** The versions in which it is served as well. */
  readonly otherVersions?: readonly string[];
}

export interface Discovery {
  /** Every resource once, in the version that the server prefers. */
  readonly resources: readonly ServedResource[];
  /** Group versions such as "metrics.k8s.io/v1beta1" whose server does not respond, so their resources are unknown. */
  readonly stale: readonly string[];
  /** All group versions, also those without resources. Those of one group are in the server's order of preference. */
  readonly groupVersions?: readonly string[];
}

export interface DiscoveryClient {
  discover(options?: { readonly signal?: AbortSignal }): Promise<Discovery>;
  close(): Promise<void>;
}

export interface GroupDiscoveryList {
  readonly kind?: string;
  readonly items?: readonly {
    readonly metadata?: { readonly name?: string };
    readonly versions?: readonly {
      readonly version: string;
      readonly freshness?: string;
      readonly resources?: readonly {
        readonly resource: string;
        readonly responseKind?: { readonly kind?: string } | null;
        readonly scope?: string;
        readonly verbs?: readonly string[];
        readonly shortNames?: readonly string[];
        readonly subresources?: readonly { readonly subresource: string }[];
      }[];
    }[];
  }[];
}

/** Of the documents at /api and /apis. Throws for a server that has no aggregated discovery. */
export function parseDiscovery(documents: readonly GroupDiscoveryList[]): Discovery {
  const found = new Map<string, ServedResource>();
  const stale: string[] = [];
  const groupVersions: string[] = [];
  for (const { kind, items = [] } of documents) {
    if (kind !== "APIGroupDiscoveryList")
      throw new Error(`Cannot read the server's resources: expected APIGroupDiscoveryList, got ${kind ?? "nothing"}`);
    for (const { metadata, versions = [] } of items) {
      const group = metadata?.name ?? "";
      for (const { version, freshness, resources = [] } of versions) {
        const groupVersion = group === "" ? version : `${group}/${version}`;
        groupVersions.push(groupVersion);
        if (freshness === "Stale") stale.push(groupVersion);
        for (const { resource, responseKind, scope, verbs = [], subresources = [], shortNames } of resources) {
          const id = `${group}/${resource}`;
          const preferred = found.get(id);
          if (preferred !== undefined) {
            found.set(id, { ...preferred, otherVersions: [...(preferred.otherVersions ?? []), version] });
            continue;
          }
          found.set(id, {
            group,
            version,
            resource,
            kind: responseKind?.kind ?? "",
            namespaced: scope === "Namespaced",
            verbs,
            subresources: subresources.map(({ subresource }) => subresource),
            ...(shortNames && { shortNames }),
          });
        }
      }
    }
  }
  return { resources: [...found.values()], stale, groupVersions };
}
