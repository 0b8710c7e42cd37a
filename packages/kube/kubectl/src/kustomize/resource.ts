// An object during a kustomize build, and access to its fields.
import { isJSONObject, type JSONObject, type JSONValue } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import { quote, unsupported } from "../cli/errors.js";

export interface Resource {
  object: KubeObject;
  /** Patches and references may use the names that the object had in a base. */
  readonly formerNames: string[];
  needsHash?: boolean;
}

export const hasName = ({ object, formerNames }: Resource, name: unknown): boolean =>
  [object.metadata?.name, ...formerNames].some((one) => one === name);

export function rename(resource: Resource, name: string): void {
  resource.formerNames.push(resource.object.metadata?.name ?? "");
  resource.object.metadata = { ...resource.object.metadata, name };
}

/** The maps at a path with slashes, which passes through lists. `creates` adds the missing ones. */
export function mapsAt(value: unknown, path: string, creates = false): JSONObject[] {
  const mapsOf = (child: unknown): JSONObject[] => [child].flat().filter(isJSONObject);
  return path.split("/").reduce((maps, key) => maps.flatMap((map) => mapsOf(creates ? (map[key] ??= {}) : map[key])), mapsOf(value));
}

/** Visits every map with its path, which omits list indexes. */
export function visitMaps(value: unknown, visit: (map: JSONObject, path: string) => void, path = ""): void {
  if (Array.isArray(value)) for (const item of value) visitMaps(item, visit, path);
  if (!isJSONObject(value)) return;
  visit(value, path);
  for (const [key, child] of Object.entries<JSONValue>(value)) visitMaps(child, visit, `${path}/${key}`);
}

/** An ignored key would silently give other objects than kustomize does. */
export function checkKeys(value: unknown, where: string, keys: string): void {
  if (!isJSONObject(value)) throw new Error(`invalid Kustomization: ${where} must be a map`);
  const unknown = Object.keys(value).find((key) => !keys.split(", ").includes(key));
  if (unknown !== undefined) throw unsupported(`the key ${quote(unknown)} in ${where}`, `Use only: ${keys}.`);
}
