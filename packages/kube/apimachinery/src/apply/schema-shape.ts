// Shapes of the declared types, each made once. Source: k8s.io/kube-openapi pkg/schemaconv.

import { getOrInsert } from "@lenj/base";
import type { FieldSchema, ListSchema, ScalarSchema, Schema, StructSchema } from "../schema/types.js";
import { zeroOf } from "../schema/values.js";
import { customShape } from "./custom-shape.js";
import { freeAtomicShape, freeShape, type ListShape, type MapShape, type Shape, scalars } from "./shape.js";

/** By schema; apart for fields that say another atomicity than their type. */
const granularShapes = new WeakMap<StructSchema, Shape>();
const atomicShapes = new WeakMap<StructSchema, Shape>();

/** The shape of a whole object. The same for the same schema. */
export function shapeOf(schema: StructSchema): Shape {
  return structShape(schema, schema.atomic);
}

function structShape(schema: StructSchema, atomic: boolean): Shape {
  const known = atomic ? atomicShapes : granularShapes;
  return getOrInsert(known, schema, () => {
    const { custom } = schema;
    return custom === undefined ? new StructShape(schema, atomic) : customShape(custom.props, shapeOf(custom.objectMeta));
  });
}

/** Fields are looked at when they are asked for: types refer to each other in cycles. */
class StructShape implements MapShape {
  readonly kind = "map";
  readonly others: Shape | undefined;
  readonly #schema: StructSchema;
  readonly #fields = new Map<string, Shape>();

  constructor(
    schema: StructSchema,
    readonly atomic: boolean,
  ) {
    this.#schema = schema;
    if (schema.typeMeta) for (const name of ["apiVersion", "kind"]) this.#fields.set(name, scalars.string);
    this.others = schema.fields.length === 0 && !schema.typeMeta ? freeShape : undefined;
  }

  declared(name: string): Shape | undefined {
    let shape = this.#fields.get(name);
    if (shape !== undefined) return shape;
    const field = this.#schema.byName.get(name);
    if (field === undefined) return undefined;
    shape = fieldShape(field);
    this.#fields.set(name, shape);
    return shape;
  }
}

function fieldShape(field: FieldSchema): Shape {
  const { schema } = field;
  switch (schema.type) {
    case "list":
      return listShape(schema, field.listType ?? "atomic", field.listMapKeys);
    case "map":
      return mapOf(valueShape(schema.values), field.atomic);
    case "struct":
      return structShape(schema, field.atomic);
    default:
      return scalarShape(schema);
  }
}

/** Shape of the elements of lists and the values of maps. */
function valueShape(schema: Schema): Shape {
  switch (schema.type) {
    case "list":
      return listShape(schema, "atomic", []);
    case "map":
      return mapOf(valueShape(schema.values), false);
    case "struct":
      return structShape(schema, schema.atomic);
    default:
      return scalarShape(schema);
  }
}

function listShape(schema: ListSchema, relation: ListShape["relation"], keys: readonly string[]): ListShape {
  const { items } = schema;
  const defaultOf = (name: string): unknown => {
    const field = items.type === "struct" ? items.byName.get(name) : undefined;
    return field?.default ?? (field?.presence === "always" ? zeroOf(field.schema) : undefined);
  };
  return {
    kind: "list",
    relation,
    keys: [...keys].sort().map((name) => ({ name, default: defaultOf(name) })),
    items: valueShape(items),
  };
}

function mapOf(others: Shape, atomic: boolean): MapShape {
  return { kind: "map", atomic, declared: () => undefined, others };
}

function scalarShape(schema: ScalarSchema): Shape {
  switch (schema.type) {
    case "string":
    case "bytes":
    case "duration":
      return scalars.string;
    case "bool":
      return scalars.boolean;
    case "int32":
    case "int64":
    case "double":
      return scalars.number;
    case "time":
    case "micro-time":
    case "quantity":
    case "int-or-string":
      return scalars.any;
    case "raw":
      return freeAtomicShape;
    default:
      return freeShape;
  }
}
