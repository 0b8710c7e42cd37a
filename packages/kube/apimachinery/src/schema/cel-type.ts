// The types that expressions see in objects of built-in kinds. Source: k8s.io/apiserver pkg/cel/common/schemas.go on upstream's OpenAPI.
import {
  boolType,
  bytesType,
  type CelType,
  doubleType,
  dynType,
  escapeName,
  intType,
  listType,
  mapType,
  stringType,
  timestampType,
} from "@lenj/cel";
import type { ScalarType, Schema, StructSchema } from "./types.js";

const scalars: Readonly<Record<ScalarType, CelType>> = {
  string: stringType,
  bool: boolType,
  int32: intType,
  int64: intType,
  double: doubleType,
  bytes: bytesType,
  time: timestampType,
  "micro-time": timestampType,
  duration: stringType,
  quantity: stringType,
  "int-or-string": dynType,
  raw: dynType,
  json: dynType,
  fields: dynType,
  "schema-or-bool": dynType,
  "schema-or-array": dynType,
  "schema-or-strings": dynType,
};

const known = new WeakMap<StructSchema, CelType>();

export function celTypeOfSchema(schema: Schema): CelType {
  if (schema.type === "list") return listType(celTypeOfSchema(schema.items));
  if (schema.type === "map") return mapType(stringType, celTypeOfSchema(schema.values));
  if (schema.type !== "struct") return scalars[schema.type];
  const before = known.get(schema);
  if (before !== undefined) return before;
  const fields = new Map<string, CelType>();
  const type: CelType = { kind: "struct", name: schema.goName, params: [], fields };
  // Before its fields: schemas refer to each other in cycles.
  known.set(schema, type);
  if (schema.typeMeta) for (const name of ["apiVersion", "kind"]) fields.set(name, stringType);
  for (const field of schema.fields) fields.set(escapeName(field.name) ?? field.name, celTypeOfSchema(field.schema));
  return type;
}
