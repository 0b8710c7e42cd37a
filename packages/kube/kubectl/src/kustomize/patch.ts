// The patches of a kustomization.
import {
  applyJSONPatch,
  applyMergePatch,
  applyStrategicMergePatch,
  type JSONObject,
  parseAPIVersion,
  parseLabelSelector,
} from "@lenj/apimachinery";
import { patchSchemaOf } from "@lenj/apimachinery/schema";
import { parseYAMLDocuments } from "@lenj/apimachinery/yaml";
import type { KubeObject } from "@lenj/client";
import { schemaOf } from "../api/resource-types.js";
import { checkKeys, hasName, type Resource } from "./resource.js";

type Selector = Partial<Record<"group" | "version" | "kind" | "name" | "namespace" | "labelSelector" | "annotationSelector", string>>;

export interface Patch {
  readonly path?: string;
  readonly patch?: string;
  readonly target?: Selector;
}

/** Returns the resources that the patch did not delete. */
export function applyPatch(resources: Resource[], entry: Patch, read: (path: string) => string): Resource[] {
  checkKeys(entry, "patches", "path, patch, target");
  const { path, patch, target } = entry;
  if ((path === undefined) === (patch === undefined)) throw new Error("a patch must have either patch or path");
  if (target !== undefined)
    checkKeys(target, "the target of a patch", "group, version, kind, name, namespace, labelSelector, annotationSelector");
  const deleted = new Set<Resource>();
  for (const { value } of parseYAMLDocuments(patch ?? read(path ?? ""))) {
    if (Array.isArray(value) && target === undefined) throw new Error("must specify a target for JSON patch");
    for (const resource of target === undefined
      ? [findNamed(resources, value as KubeObject)]
      : resources.filter((one) => matches(one, target))) {
      const object = resource.object as JSONObject;
      if (Array.isArray(value)) {
        resource.formerNames.push(resource.object.metadata?.name ?? "");
        resource.object = applyJSONPatch(object, value) as KubeObject;
      } else if ((value as JSONObject)["$patch"] === "delete") deleted.add(resource);
      else resource.object = merge(resource.object, value as KubeObject);
    }
  }
  return resources.filter((one) => !deleted.has(one));
}

function findNamed(resources: readonly Resource[], { kind, metadata }: KubeObject): Resource {
  const named = resources.filter((one) => one.object.kind === kind && hasName(one, metadata?.name));
  const found = named.length === 1 ? named[0] : named.find(({ object }) => object.metadata?.namespace === metadata?.namespace);
  if (found === undefined) throw new Error(`failed to find unique target for patch ${kind}/${metadata?.name}`);
  return found;
}

function matches({ object: { apiVersion = "", kind = "", metadata }, formerNames }: Resource, target: Selector): boolean {
  const { group, version } = parseAPIVersion(apiVersion);
  const fits = (pattern: string | undefined, text = ""): boolean => !pattern || new RegExp(`^(?:${pattern})$`).test(text);
  return (
    fits(target.group, group) &&
    fits(target.version, version) &&
    fits(target.kind, kind) &&
    fits(target.namespace, metadata?.namespace ?? "default") &&
    [metadata?.name, ...formerNames].some((name) => fits(target.name, name)) &&
    parseLabelSelector(target.labelSelector ?? "").matches(metadata?.labels ?? {}) &&
    parseLabelSelector(target.annotationSelector ?? "").matches(metadata?.annotations ?? {})
  );
}

/** The kind, name and namespace of a patch only select its target. */
function merge(object: KubeObject, { apiVersion: _version, kind: _kind, ...patch }: KubeObject): KubeObject {
  const { name: _name, namespace: _namespace, ...metadata } = patch.metadata ?? {};
  const schema = schemaOf(object);
  // Unlike the API, kustomize takes `$patch: merge` for the default, and leaves no directive or null in what it adds.
  const changes = JSON.parse(JSON.stringify({ ...patch, metadata }), (key, value) =>
    key === "$patch" && value === "merge" ? undefined : value,
  );
  if (!schema) return applyMergePatch(object as JSONObject, changes, "rfc") as KubeObject;
  return tidy(applyStrategicMergePatch(object as JSONObject, changes, patchSchemaOf(schema))) as KubeObject;
}

function tidy(value: unknown): unknown {
  const isContent = (item: unknown): boolean => item !== null && !Object.hasOwn(Object(item), "$patch");
  if (Array.isArray(value)) return value.filter(isContent).map(tidy);
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).flatMap(([key, item]) => (isContent(item) ? [[key, tidy(item)]] : [])));
}
