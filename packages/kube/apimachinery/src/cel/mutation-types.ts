// What expressions that change objects may make: `Object{spec: Object.spec{replicas: 3}}` and `JSONPatch{op: "add", path: "/x", value: 1}`.
// Source: k8s.io/apiserver pkg/cel/mutation.
import { CelError, type CelType, dynType, ListValue, MapValue, StructValue, stringType, structType, type Value } from "@lenj/cel";

export const jsonPatchType = structType("JSONPatch", { op: stringType, path: stringType, from: stringType, value: dynType });

/** For EnvironmentOptions.typeNamed. Types of objects are named by the way to the field that they are for, and take any field. */
export function mutationTypes(name: string): CelType | undefined {
  if (name === jsonPatchType.name) return jsonPatchType;
  return name === "Object" || name.startsWith("Object.") ? { kind: "struct", name, params: [] } : undefined;
}

/** Throws CelError when an object was made for another field than the one it stands in. */
export function checkObjectTypes(value: Value, path = "Object"): void {
  if (value instanceof StructValue && value.type.name !== path)
    throw new CelError(
      `unexpected type name "${value.type.name}", expected "${path}", which matches field name path from root Object type`,
    );
  if (value instanceof ListValue) for (const item of value) checkObjectTypes(item, path);
  if (!(value instanceof MapValue)) return;
  for (const key of value.keys()) checkObjectTypes(value.get(key) as Value, value instanceof StructValue ? `${path}.${String(key)}` : path);
}
