// A cluster that is only a file: what `kubectl get -o yaml` printed, or manifests of what could be. Pure.
import { findKind } from "@lenj/api";
import { applyMergePatch, isJSONObject, type JSONObject, parseAPIVersion } from "@lenj/apimachinery";
import { createSchemaRegistry, decode, type SchemaRegistry } from "@lenj/apimachinery/schema";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { type KubeObject, objectName, qualifiedResource } from "@lenj/client";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { ClusterView } from "./view.js";

export interface SnapshotFile {
  readonly name: string;
  readonly text: string;
}

type Typed = KubeObject & { readonly apiVersion: string; readonly kind: string };

/**
 * Later objects take the place of earlier ones of their name; of a Node they change only what they say, so that a taint needs no more
 * than the node's name. Throws an Error that names the file.
 */
export function readSnapshot(files: readonly SnapshotFile[]): ClusterView {
  const schemas = createSchemaRegistry(loadSchemaTable());
  const byResource = new Map<string, Map<string, KubeObject>>();
  const add = (object: Typed): void => {
    const { group, version } = parseAPIVersion(object.apiVersion);
    const declaration = findKind(group, version, object.kind);
    // What the cluster has beyond that says nothing about where pods go.
    if (declaration === undefined) return;
    const id = qualifiedResource({ group, resource: declaration.plural });
    const room = byResource.get(id) ?? new Map<string, KubeObject>();
    const earlier = object.kind === "Node" ? room.get(objectName(object)) : undefined;
    const whole =
      earlier === undefined ? object : (applyMergePatch(earlier as JSONObject, object as unknown as JSONObject) as unknown as Typed);
    const read = decodeObject(whole, schemas);
    const placed = declaration.scope === "Namespaced" ? { ...read, metadata: { namespace: "default", ...read.metadata } } : read;
    declaration.defaults?.(placed as never);
    byResource.set(id, room.set(objectName(placed), placed));
  };
  for (const { name, text } of files)
    try {
      for (const { value } of parseYAMLDocuments(text)) if (value !== null && value !== undefined) objectsOf(value).forEach(add);
    } catch (error) {
      throw new Error(`Cannot read ${name}: ${(error as Error).message}`, { cause: error });
    }
  return new ClusterView(new Map([...byResource].map(([id, room]) => [id, [...room.values()]])));
}

/** An object, or those of a list. */
function objectsOf(value: unknown): Typed[] {
  if (!isJSONObject(value) || typeof value["kind"] !== "string") throw new Error("an object in it has no kind");
  const { kind, apiVersion, items } = value;
  if (kind === "List" || (kind.endsWith("List") && items !== undefined)) {
    if (!Array.isArray(items ?? [])) throw new Error(`the items of its ${kind} are no list`);
    // Items of a typed list leave out what the list says for all of them.
    const common = kind === "List" ? {} : { apiVersion: apiVersion ?? "v1", kind: kind.slice(0, -"List".length) };
    return ((items ?? []) as unknown[]).flatMap((item) => objectsOf(isJSONObject(item) ? { ...common, ...item } : item));
  }
  if (typeof apiVersion !== "string") throw new Error(`a ${kind} in it has no apiVersion`);
  return [value as unknown as Typed];
}

/** With the types that the api-server asks for. Unknown fields are dropped: the cluster may be of a later version. */
function decodeObject(object: Typed, schemas: SchemaRegistry): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const name = metadata?.name ?? metadata?.generateName;
  if (name === undefined) throw new Error(`a ${kind} in it has no name`);
  const schema = schemas.kind({ ...parseAPIVersion(apiVersion), kind });
  try {
    const read = (schema === undefined ? object : decode(schema, object).object) as KubeObject;
    return { ...read, apiVersion, kind, metadata: { ...read.metadata, name } };
  } catch (error) {
    throw new Error(`${kind} ${name}: ${(error as Error).message}`, { cause: error });
  }
}
