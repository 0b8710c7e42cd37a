// A cluster that is only a file: what `kubectl get -o yaml` printed, or manifests of what could be. Pure.
import { findKind } from "@lenj/api";
import { applyMergePatch, isJSONObject, type JSONObject, parseAPIVersion } from "@lenj/apimachinery";
import { createSchemaRegistry, decode, type SchemaRegistry } from "@lenj/apimachinery/schema";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { type KubeObject, objectName, qualifiedResource } from "@lenj/client";
import { suggest } from "@lenj/lab";
import { loadSchemaTable } from "@lenj/proto/k8s-schema";
import { ClusterView } from "./view.js";

export interface SnapshotFile {
  readonly name: string;
  readonly text: string;
}

type Typed = KubeObject & { readonly apiVersion: string; readonly kind: string };

/** The kinds that add pods or nodes, with their apiVersions. An object that was meant to be one must never be dropped. */
const placedKinds: ReadonlyMap<string, string> = new Map([
  ...["Pod", "Node", "ReplicationController"].map((kind) => [kind, "v1"] as const),
  ...["Deployment", "ReplicaSet", "StatefulSet", "DaemonSet"].map((kind) => [kind, "apps/v1"] as const),
  ["Job", "batch/v1"],
]);

/**
 * Later objects take the place of earlier ones of their name; of a Node they change only what they say, so that a taint needs no more
 * than the node's name. `onIgnored` is told of each object or field that may matter and is left out.
 * `namespace` is for objects that name none. Throws an Error that names the file and the line.
 */
export function readSnapshot(
  files: readonly SnapshotFile[],
  onIgnored: (what: string) => void = () => {},
  namespace = "default",
): ClusterView {
  const schemas = createSchemaRegistry(loadSchemaTable());
  const byResource = new Map<string, Map<string, KubeObject>>();
  const add = (object: Typed): void => {
    const { group, version } = parseAPIVersion(object.apiVersion);
    const declaration = findKind(group, version, object.kind);
    if (declaration === undefined) {
      refuseMisspelled(object);
      return onIgnored(`the unknown kind ${object.kind} in ${object.apiVersion}`);
    }
    if (object.kind === "CronJob") onIgnored("the future Jobs of a CronJob");
    const id = qualifiedResource({ group, resource: declaration.plural });
    const room = byResource.get(id) ?? new Map<string, KubeObject>();
    const earlier = object.kind === "Node" ? room.get(objectName(object)) : undefined;
    const whole =
      earlier === undefined ? object : (applyMergePatch(earlier as JSONObject, object as unknown as JSONObject) as unknown as Typed);
    const read = decodeObject(whole, schemas, onIgnored);
    const placed = declaration.scope === "Namespaced" ? { ...read, metadata: { namespace, ...read.metadata } } : read;
    declaration.defaults?.(placed as never);
    byResource.set(id, room.set(objectName(placed), placed));
  };
  for (const { name, text } of files) {
    let place = name;
    try {
      for (const { value, line } of parseYAMLDocuments(text)) {
        place = `${name}:${line}`;
        objectsOf(value).forEach(add);
      }
    } catch (error) {
      throw new Error(`Cannot read ${place}: ${(error as Error).message}`, { cause: error });
    }
  }
  return new ClusterView(new Map([...byResource].map(([id, room]) => [id, [...room.values()]])));
}

/** The group of a custom resource has a dot; the groups of workloads have none. */
function refuseMisspelled({ apiVersion, kind }: Typed): void {
  if (parseAPIVersion(apiVersion).group.includes(".")) return;
  const own = placedKinds.get(kind);
  const hint = own === undefined ? suggest(kind, placedKinds.keys()) : ` Its apiVersion is ${own}.`;
  if (hint !== "") throw new Error(`unknown kind ${kind} in ${apiVersion}.${hint}`);
}

/** An object, or those of a list. */
function objectsOf(value: unknown): Typed[] {
  if (!isJSONObject(value) || typeof value["kind"] !== "string") throw new Error("an object in it has no kind");
  const { kind, apiVersion, items } = value;
  if (kind === "List" || (kind.endsWith("List") && items !== undefined)) {
    if (!Array.isArray(items ?? [])) throw new Error(`the items of its ${kind} are not a list`);
    // Items of a typed list leave out what the list says for all of them.
    const common = kind === "List" ? {} : { apiVersion: apiVersion ?? "v1", kind: kind.slice(0, -"List".length) };
    return ((items ?? []) as unknown[]).flatMap((item) => objectsOf(isJSONObject(item) ? { ...common, ...item } : item));
  }
  if (typeof apiVersion !== "string") throw new Error(`a ${kind} in it has no apiVersion`);
  return [value as unknown as Typed];
}

/** With the types that the api-server asks for. Unknown fields are dropped: the cluster may be of a later version. In a manifest they are likely typos. */
function decodeObject(object: Typed, schemas: SchemaRegistry, onIgnored: (what: string) => void): KubeObject {
  const { apiVersion, kind, metadata } = object;
  const name = metadata?.name ?? metadata?.generateName;
  if (name === undefined) throw new Error(`a ${kind} in it has no name`);
  const schema = schemas.kind({ ...parseAPIVersion(apiVersion), kind });
  try {
    const decoded = schema && decode(schema, object, { unknownFields: metadata?.uid === undefined });
    for (const problem of decoded?.strictErrors ?? []) onIgnored(`the ${problem} of ${kind} ${name}`);
    const read = (decoded?.object ?? object) as KubeObject;
    return { ...read, apiVersion, kind, metadata: { ...read.metadata, name } };
  } catch (error) {
    throw new Error(`${kind} ${name}: ${(error as Error).message}`, { cause: error });
  }
}
