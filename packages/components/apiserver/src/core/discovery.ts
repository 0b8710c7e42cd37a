// Discovery documents: which groups, versions and resources this server has, in the aggregated and in the legacy form.
// Source: k8s.io/apiserver pkg/endpoints/discovery, KEP-3352.

import { compareKubeVersions, formatAPIVersion, type ResourceDeclaration, type Subresource, type Verb } from "@lenj/apimachinery";
import { getOrInsert } from "@lenj/base";
import { ownPriorities, type Priorities } from "./group-priorities.js";

export interface DiscoveryGroup {
  /** Empty for the core group. */
  readonly name: string;
  /** Preferred version first. */
  readonly versions: readonly { readonly version: string; readonly resources: readonly ResourceDeclaration[] }[];
}

/** Groups in the order in which the declarations name them first, the preferred version of each before the others. */
export function groupDeclarations(declarations: readonly ResourceDeclaration[]): DiscoveryGroup[] {
  const groups = new Map<string, Map<string, ResourceDeclaration[]>>();
  for (const declaration of declarations) {
    const { group, version } = declaration.gvk;
    const versions = getOrInsert(groups, group, () => new Map<string, ResourceDeclaration[]>());
    const resources = getOrInsert(versions, version, () => []);
    resources.push(declaration);
  }
  return [...groups].map(([name, versions]) => ({
    name,
    versions: [...versions]
      .sort(([a], [b]) => compareKubeVersions(a, b))
      .map(([version, resources]) => ({
        version,
        resources: [...resources].sort((a, b) => (a.plural < b.plural ? -1 : 1)),
      })),
  }));
}

/** One group and version in the aggregated form. */
export interface ListedVersion extends Priorities {
  readonly group: string;
  readonly version: string;
  readonly resources: readonly object[];
  /** Stale: its extension server did not respond lately, so its resources are unknown. */
  readonly freshness: "Current" | "Stale";
}

interface ListedGroup {
  readonly metadata: { readonly name: string };
  readonly versions: readonly { readonly version: string; readonly resources?: readonly object[] }[];
}

export interface AggregatedDiscovery {
  readonly items: readonly ListedGroup[];
}

/** The document at /api or /apis, by priority. A version of an extension server replaces this server's own of the same name. */
export function aggregatedDiscovery(groups: readonly DiscoveryGroup[], remote: readonly ListedVersion[] = []): AggregatedDiscovery {
  const own = groups.flatMap(({ name: group, versions }) =>
    versions.map(
      ({ version, resources }): ListedVersion => ({
        group,
        version,
        resources: resources.map(aggregatedResource),
        freshness: "Current",
        ...ownPriorities(group, version, resources[0]?.definition !== undefined),
      }),
    ),
  );
  const listed = [...new Map([...own, ...remote].map((each) => [`${each.group}/${each.version}`, each])).values()];
  listed.sort((a, b) => b.groupPriorityMinimum - a.groupPriorityMinimum || (a.group < b.group ? -1 : 1));
  const byGroup = new Map<string, ListedVersion[]>();
  for (const each of listed) getOrInsert(byGroup, each.group, () => []).push(each);
  const items = [...byGroup].map(([name, versions]) => ({
    metadata: { name, creationTimestamp: null },
    versions: versions
      .sort((a, b) => b.versionPriority - a.versionPriority || compareKubeVersions(a.version, b.version))
      .map(({ version, resources, freshness }) => ({ version, ...(resources.length > 0 && { resources }), freshness })),
  }));
  const head = { kind: "APIGroupDiscoveryList", apiVersion: "apidiscovery.k8s.io/v2", metadata: {} };
  return { ...head, items };
}

function aggregatedResource(declaration: ResourceDeclaration): object {
  return {
    resource: declaration.plural,
    responseKind: declaration.definition === undefined ? { group: "", version: "", kind: declaration.gvk.kind } : declaration.gvk,
    scope: declaration.scope,
    singularResource: declaration.singular,
    verbs: verbsOf(declaration),
    ...(declaration.shortNames.length > 0 && { shortNames: declaration.shortNames }),
    ...(declaration.categories.length > 0 && { categories: declaration.categories }),
    ...(declaration.subresources.length > 0 && {
      subresources: declaration.subresources.map((subresource) => aggregatedSubresource(declaration, subresource)),
    }),
  };
}

function aggregatedSubresource(declaration: ResourceDeclaration, subresource: Subresource): object {
  const { group, version, kind } = subresource.gvk;
  return {
    subresource: subresource.name,
    responseKind:
      subresource.foreignGroup || declaration.definition !== undefined ? { group, version, kind } : { group: "", version: "", kind },
    verbs: sorted(subresource.verbs),
  };
}

/** GET /api in legacy form. `serverAddress` is host:port. */
export function legacyAPIVersions(serverAddress: string): object {
  return { kind: "APIVersions", versions: ["v1"], serverAddressByClientCIDRs: [{ clientCIDR: "0.0.0.0/0", serverAddress }] };
}

/** An entry of /apis in legacy form, and GET /apis/<group>. */
export function legacyGroup({ metadata: { name }, versions: listed }: ListedGroup): object {
  const versions = listed.map(({ version }) => ({ groupVersion: formatAPIVersion(name, version), version }));
  return { name, versions, preferredVersion: versions[0] };
}

/** GET /api/v1 and /apis/<group>/<version>. */
export function legacyResourceList(group: string, version: string, resources: readonly ResourceDeclaration[]): object {
  return {
    kind: "APIResourceList",
    ...(group !== "" && { apiVersion: "v1" }),
    groupVersion: formatAPIVersion(group, version),
    resources: resources.flatMap((declaration) => [
      legacyResource(declaration),
      ...declaration.subresources.map((subresource) => legacySubresource(declaration, subresource)),
    ]),
  };
}

function legacyResource(declaration: ResourceDeclaration): object {
  return {
    name: declaration.plural,
    singularName: declaration.singular,
    namespaced: declaration.scope === "Namespaced",
    kind: declaration.gvk.kind,
    verbs: verbsOf(declaration),
    ...(declaration.shortNames.length > 0 && { shortNames: declaration.shortNames }),
    ...(declaration.categories.length > 0 && { categories: declaration.categories }),
    ...(declaration.storageVersionHash !== "" && { storageVersionHash: declaration.storageVersionHash }),
  };
}

function legacySubresource(declaration: ResourceDeclaration, subresource: Subresource): object {
  const { group, version, kind } = subresource.gvk;
  return {
    name: `${declaration.plural}/${subresource.name}`,
    singularName: "",
    namespaced: declaration.scope === "Namespaced",
    ...(subresource.foreignGroup && { group, version }),
    kind,
    verbs: sorted(subresource.verbs),
  };
}

const customVerbs: readonly Verb[] = ["delete", "deletecollection", "get", "list", "patch", "create", "update", "watch"];
export const verbsOf = ({ definition, verbs }: ResourceDeclaration): readonly Verb[] =>
  definition === undefined ? sorted(verbs) : customVerbs.filter((verb) => verbs.includes(verb));

function sorted(verbs: readonly Verb[]): Verb[] {
  return [...verbs].sort();
}
