// Reads manifests from text, files, directories of files, or objects.
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { stringifyExactJSON } from "@lenj/apimachinery/exact-json";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import type { KubeObject } from "../api-client.js";

/** YAML or JSON text, the path of a file or directory (a string of one line without a colon, or a `URL` object), or objects. */
export type Manifests = Manifest | readonly Manifest[];
type Manifest = string | URL | KubeObject | (KubeObject & Readonly<Record<string, unknown>>);

/** With `exactIntegers`, an integer beyond 2^53 is a bigint. */
type ReadOptions = { readonly exactIntegers?: boolean };

const manifestFile = /\.(ya?ml|json)$/;

/** The objects of `manifests`, in order; those of lists one by one. Throws Error that names the file. */
export function readManifests(manifests: Manifests, options: ReadOptions = {}): KubeObject[] {
  return [manifests].flat().flatMap((given: string | URL | KubeObject) => {
    if (given instanceof URL) return readPath(fileURLToPath(given), options);
    if (typeof given !== "string") return itemsOf(given);
    return isPath(given) ? readPath(given, options) : readText(given, "manifest", options);
  });
}

/** No manifest fits on one line without a colon. */
const isPath = (text: string): boolean => text.trim() !== "" && !/[\n{]|:\s/.test(text.trim());

function readPath(path: string, options: ReadOptions): KubeObject[] {
  let isDirectory: boolean;
  try {
    isDirectory = statSync(path).isDirectory();
  } catch {
    throw new Error(`No manifest to apply: there is no file or directory ${JSON.stringify(path)}`);
  }
  if (!isDirectory) return readText(readFileSync(path), path, options);
  const files = readdirSync(path).filter((name) => manifestFile.test(name));
  if (files.length === 0) throw new Error(`No manifest to apply: ${path} holds no .yaml, .yml or .json file`);
  return files.sort().flatMap((name) => readText(readFileSync(join(path, name)), join(path, name), options));
}

function readText(text: string | Uint8Array, from: string, options: ReadOptions): KubeObject[] {
  let documents: ReturnType<typeof parseYAMLDocuments>;
  try {
    documents = parseYAMLDocuments(text, options);
  } catch (cause) {
    throw new Error(`${from}: ${(cause as Error).message}`, { cause });
  }
  return documents.flatMap(({ value }, position) => {
    if (value === null || value === undefined) return [];
    if (typeof value !== "object" || Array.isArray(value))
      throw new Error(`${from}: document ${position + 1} is ${stringifyExactJSON(value)}, which is not an object`);
    return itemsOf(value as KubeObject);
  });
}

function itemsOf(object: KubeObject): KubeObject[] {
  return object.kind === "List" ? ((object as { items?: KubeObject[] }).items ?? []) : [object];
}
