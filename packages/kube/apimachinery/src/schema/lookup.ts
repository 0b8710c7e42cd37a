// Finding a field's schema, and what patches need to know of it.

import { getOrInsert } from "@lenj/base";
import type { PatchField, PatchSchema } from "../patch/strategic-merge-patch.js";
import type { Schema, StructSchema } from "./types.js";

const patchSchemas = new WeakMap<StructSchema, PatchSchema>();

/** The view strategic merge patch has of a type. The same object for the same schema. */
export function patchSchemaOf(schema: StructSchema): PatchSchema {
  return getOrInsert(patchSchemas, schema, () => createPatchSchema(schema));
}

function createPatchSchema(schema: StructSchema): PatchSchema {
  const fields = new Map<string, PatchField>();
  return {
    name: schema.goName,
    field(name) {
      let view = fields.get(name);
      const field = schema.byName.get(name);
      if (view === undefined && field !== undefined) {
        const child = structWithin(field.schema);
        view = {
          strategies: field.patchStrategies,
          mergeKey: field.patchMergeKey,
          child: child === undefined ? undefined : patchSchemaOf(child),
        };
        fields.set(name, view);
      }
      return view;
    },
  };
}

/** The struct that a value, the elements of a list or the values of a map have; undefined for scalars. */
function structWithin(schema: Schema): StructSchema | undefined {
  switch (schema.type) {
    case "struct":
      return schema;
    case "list":
      return structWithin(schema.items);
    case "map":
      return undefined; // merged key by key
    default:
      return undefined;
  }
}
