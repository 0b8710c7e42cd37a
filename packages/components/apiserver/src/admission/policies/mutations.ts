// What a mutation of a policy does to an object: a JSON patch, or a configuration that is laid over it. Pure.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/mutating/patch.
import {
  applyJSONPatch,
  cloneJSON,
  formatAPIVersion,
  type GroupVersionKind,
  type JSONObject,
  type JSONValue,
  PatchError,
} from "@lenj/apimachinery";
import { checkType, merge, type Shape } from "@lenj/apimachinery/apply";
import { checkObjectTypes, ListValue, MapValue, toData, type Value } from "@lenj/apimachinery/cel";
import type { KubeObject } from "../../auth/ports.js";

/** Throws Error for a patch that cannot be applied. One whose test fails changes nothing. */
export function patchObject(object: KubeObject, patch: Value): KubeObject {
  checkValues(patch);
  try {
    return applyJSONPatch(cloneJSON(object) as JSONValue, toData(patch) as JSONValue) as unknown as KubeObject;
  } catch (error) {
    if (error instanceof PatchError && error.code === "TEST_FAILED") return object;
    throw new Error(`JSON Patch: ${(error as Error).message}`);
  }
}

function checkTypeNames(value: Value, root?: string): void {
  try {
    checkObjectTypes(value, root);
  } catch (error) {
    throw new Error(`type mismatch: ${(error as Error).message}`);
  }
}

/** Objects in the patch say in their names where they belong. */
function checkValues(patch: Value): void {
  if (!(patch instanceof ListValue)) return;
  for (const operation of patch) {
    const value = operation instanceof MapValue ? operation.get("value") : undefined;
    if (value instanceof MapValue && value.type.name.startsWith("Object")) checkTypeNames(value, value.type.name);
  }
}

/** Throws Error for a configuration that does not fit, or that would replace a whole where it names a part. */
export function applyOver(
  object: KubeObject,
  configuration: Value,
  { kind, shape }: { readonly kind: GroupVersionKind; readonly shape: Shape },
): KubeObject {
  checkTypeNames(configuration);
  const value = { ...(toData(configuration) as JSONObject), apiVersion: formatAPIVersion(kind.group, kind.version), kind: kind.kind };
  try {
    checkType({ shape, value });
  } catch (error) {
    throw new Error(`error applying patch: failed to convert patch object to typed object: ${(error as Error).message}`);
  }
  const atomic = atomicParts(shape, value, "");
  if (atomic.length > 0)
    throw new Error(
      `error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: ${atomic.join(", ")}`,
    );
  return cloneJSON(merge({ shape, value: object as unknown as JSONObject }, { shape, value }).value) as unknown as KubeObject;
}

function atomicParts(shape: Shape | undefined, value: JSONValue, path: string): string[] {
  if (Array.isArray(value)) {
    if (shape?.kind !== "list" || shape.relation === "atomic") return [path];
    return value.flatMap((item, i) => atomicParts(shape.items, item, `${path}[${i}]`));
  }
  if (typeof value !== "object" || value === null || shape?.kind !== "map") return [];
  if (shape.atomic) return [path];
  // Upstream looks only into the fields that the schema declares.
  return Object.entries(value).flatMap(([name, part]) =>
    shape.declared(name) === undefined ? [] : atomicParts(shape.declared(name), part as JSONValue, `${path}.${name}`),
  );
}
