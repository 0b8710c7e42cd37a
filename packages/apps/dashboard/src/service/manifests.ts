// Creates and edits objects from YAML. The requests are JSON over REST, so that the API server sees and rejects unknown fields.

import { isJSONObject, parseAPIVersion, stringifyExactJSON } from "@lenj/apimachinery";
import { formatYAML, parseYAML, parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import { messageOf } from "@lenj/base";
import { isConflict, type KubeObject } from "@lenj/client";
import { getRaw } from "@lenj/client/raw/read";
import { readError } from "@lenj/client/raw/response-error";
import { type RawTransport, readBody } from "@lenj/client/raw/transport";
import { resourcePath } from "@lenj/client/rest/resource-path";
import { mergeEdit } from "../model/merge-edit.js";
import { formatRef, type ObjectRef, refOf } from "../model/object-ref.js";
import type { Creation, Edit } from "../protocol/commands.js";
import type { ClusterAccess } from "./access.js";
import { Kinds, scopeIn } from "./kinds.js";

export const fieldManager = "lenj-dashboard";
const query = { fieldManager, fieldValidation: "Strict" };
/** After this many lost races between the read and the write, the API server's conflict is reported. */
const attemptsMax = 5;
const exactly = { exactIntegers: true };

/** Unlike the typed client, this keeps integers above 2^53 exact. */
export async function readObject(transport: RawTransport, path: string, signal: AbortSignal): Promise<KubeObject> {
  return parseYAML(await readBody(await getRaw(transport, { path, signal })), exactly).value as KubeObject;
}

export async function createObjects(transport: RawTransport, yaml: string, namespace: string, signal: AbortSignal): Promise<Creation> {
  const manifests = parseManifests(yaml);
  if (manifests.length === 0) throw new Error("The manifest has no objects");
  const kinds = new Kinds(transport);
  const created: ObjectRef[] = [];
  const failures = new Map<Manifest, string>();
  for (const manifest of manifests) {
    const { object } = manifest;
    try {
      const resource = { ...(await kinds.resolve(refOf(object), signal)), ...parseAPIVersion(object.apiVersion ?? "") };
      const path = resourcePath(resource, { ...scopeIn(resource, object.metadata?.namespace || namespace), query });
      created.push(refOf(await write(transport, { method: "POST", path, signal }, object)));
    } catch (error) {
      failures.set(manifest, messageOf(error));
    }
  }
  const remaining = created.length === 0 ? yaml : keepOnly(yaml, manifests, (manifest) => failures.has(manifest));
  const lines = parseManifests(remaining).map(({ line }) => line);
  return { created, remaining, errors: [...failures.values()].map((message, index) => `line ${lines[index]}: ${message}`) };
}

interface Manifest {
  readonly line: number;
  readonly object: KubeObject;
}

const parseManifests = (yaml: string): Manifest[] =>
  parseYAMLDocuments(yaml, exactly).flatMap(({ value, line }) => {
    const items = isJSONObject(value) && value["kind"] === "List" && Array.isArray(value["items"]) ? value["items"] : [value];
    return items.map((item) => ({ line, object: toObject(item, line) }));
  });

/** A document keeps its text and comments, unless it is a List of which only a part is kept. */
function keepOnly(yaml: string, manifests: readonly Manifest[], isKept: (manifest: Manifest) => boolean): string {
  let endLine = 1;
  const documents = yaml.split(/^(?=---(?:\s|$))/m).map((text, index, all) => {
    const startLine = endLine;
    endLine = index === all.length - 1 ? Infinity : startLine + text.split("\n").length - 1;
    const own = manifests.filter(({ line }) => line >= startLine && line < endLine);
    const kept = own.filter(isKept);
    return kept.length > 0 && kept.length === own.length ? text : kept.map(({ object }) => `---\n${formatYAML(object)}`).join("");
  });
  return documents.join("").replace(/^---\n/, "");
}

/** Returns the conflicts. If there are any, nothing was written. */
export async function applyEdit({ transport }: ClusterAccess, edit: Edit, signal: AbortSignal): Promise<string[]> {
  const original = toObject(parseYAML(edit.original, exactly).value, 1);
  const edited = toObject(parseYAML(edit.edited, exactly).value, 1);
  const ref = refOf(original);
  if (formatRef(refOf(edited)) !== formatRef(ref))
    throw new Error("The kind, namespace and name of an object cannot be changed. Use Create for a new object.");
  const [resource, key] = await new Kinds(transport).locate(ref, signal);
  for (let attempt = 1; ; attempt++) {
    const current = await readObject(transport, resourcePath(resource, key), signal);
    // Whatever the text says, the write is conditional on the version that was merged.
    for (const { metadata = {} } of [original, edited]) delete metadata.resourceVersion;
    const { merged, conflicts } = mergeEdit(original, edited, current);
    if (current.metadata?.uid !== original.metadata?.uid) conflicts.push("metadata.uid");
    if (conflicts.some((path) => !edit.overwrite?.includes(path))) return conflicts;
    try {
      await write(transport, { method: "PUT", path: resourcePath(resource, { ...key, query }), signal }, merged);
      return [];
    } catch (error) {
      if (!isConflict(error) || attempt === attemptsMax) throw error;
    }
  }
}

function toObject(value: unknown, line: number): KubeObject {
  if (isJSONObject(value) && typeof value["apiVersion"] === "string" && typeof value["kind"] === "string") return value;
  throw new Error(`line ${line}: an object needs an apiVersion and a kind`);
}

async function write(
  transport: RawTransport,
  request: { method: string; path: string; signal: AbortSignal },
  object: unknown,
): Promise<KubeObject> {
  const response = await transport.request({
    ...request,
    headers: { "content-type": "application/json" },
    body: stringifyExactJSON(object),
  });
  if (response.status >= 300) throw await readError(response);
  return JSON.parse(await readBody(response)) as KubeObject;
}
