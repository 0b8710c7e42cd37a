// The resource types of a server, and the names by which users refer to them.
import { parseAPIVersion } from "@lenj/apimachinery";
import { createSchemaRegistry, type SchemaRegistry, type StructSchema } from "@lenj/apimachinery/schema";
import { cut } from "@lenj/base";
import type { GroupVersionResource, KubeObject } from "@lenj/client";
import type { apidiscoveryv2 } from "@lenj/proto/k8s";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { quote } from "../cli/errors.js";

export interface ResourceType extends GroupVersionResource, apidiscoveryv2.APIResourceDiscovery {
  readonly resource: string;
  readonly verbs: string[];
  readonly kind: string;
  readonly namespaced: boolean;
}

const aggregatedDiscovery = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

/** Every version of every type, in the server's order of preference. */
export async function discover(
  get: (path: string, accept: string) => Promise<apidiscoveryv2.APIGroupDiscoveryList>,
): Promise<ResourceType[]> {
  const documents = await Promise.all(["/api", "/apis"].map((path) => get(path, aggregatedDiscovery)));
  const types: ResourceType[] = [];
  // An entry without a kind only holds subresources.
  for (const { metadata, versions = [] } of documents.flatMap(({ items }) => items ?? []))
    for (const { version = "", resources = [] } of versions)
      for (const entry of resources.filter(({ responseKind }) => responseKind?.kind))
        types.push({
          ...entry,
          resource: entry.resource ?? "",
          verbs: entry.verbs ?? [],
          group: metadata?.name ?? "",
          version,
          kind: entry.responseKind?.kind ?? "",
          namespaced: entry.scope === "Namespaced",
        });
  return types;
}

export function preferredTypes(types: readonly ResourceType[]): ResourceType[] {
  return types.filter((type) => type === types.find(({ group, resource }) => group === type.group && resource === type.resource));
}

/** Accepts "deploy", "Deployment", "deployments.apps" and "deployments.v1.apps". */
export function findType(types: readonly ResourceType[], word: string): ResourceType | undefined {
  const [name, qualifier = ""] = cut(word.toLowerCase(), ".");
  const inGroup = types.filter(({ group, version }) => group.startsWith(qualifier) || `${version}.${group}` === qualifier);
  return (
    inGroup.find((type) => [type.resource, type.singularResource, type.kind.toLowerCase()].includes(name)) ??
    inGroup.find((type) => type.shortNames?.includes(name))
  );
}

export function requireType(types: readonly ResourceType[], word: string): ResourceType {
  const type = findType(types, word);
  if (type === undefined) throw new Error(`the server doesn't have a resource type ${quote(cut(word, ".")[0])}`);
  return type;
}

/** Accepts a comma-separated list of types and categories, such as "all,configmaps". */
export function expandTypes(types: readonly ResourceType[], list: string): ResourceType[] {
  const expanded = list.split(",").flatMap((word) => {
    const members = preferredTypes(types.filter(({ categories }) => categories?.includes(word)));
    return members.length > 0 ? members : [requireType(types, word)];
  });
  return [...new Set(expanded)];
}

export function typeOfObject(types: readonly ResourceType[], { apiVersion = "", kind }: KubeObject): ResourceType | undefined {
  const { group, version } = parseAPIVersion(apiVersion);
  return types.find((type) => type.kind === kind && type.group === group && type.version === version);
}

/** "Deployment.apps". */
export const groupKind = ({ kind, group }: ResourceType): string => (group === "" ? kind : `${kind}.${group}`);

let builtInSchemas: SchemaRegistry | undefined;

/** Undefined for a custom resource. */
export function schemaOf({ apiVersion = "", kind = "" }: KubeObject): StructSchema | undefined {
  builtInSchemas ??= createSchemaRegistry(loadSchemaTable());
  return builtInSchemas.kind({ ...parseAPIVersion(apiVersion), kind });
}
