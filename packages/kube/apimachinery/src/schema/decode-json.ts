import { type Decoded, type DecodeOptions, strictPath } from "./decode.js";
import { parseRequestJSON } from "./exact-json.js";
import { findDuplicateKeys, findKeys, type JSONPath } from "./json-text.js";
import { decode } from "./normal-form.js";
import type { Schema, StructSchema } from "./types.js";

/**
 * Reads JSON text as `schema`. With `unknownFields`, strictErrors also holds `duplicate field "…"` for keys named twice where the
 * schema knows them. Throws SchemaError MALFORMED_JSON, TYPE_MISMATCH, TOO_DEEP.
 */
export function decodeJSON(schema: StructSchema, text: string, options: DecodeOptions = {}): Decoded {
  const isCustom = schema.custom !== undefined;
  const data = parseRequestJSON(text);
  // The scan also refuses nesting that would overflow the stack, so it runs first.
  const duplicates = options.unknownFields === true ? duplicateFieldErrors(schema, findDuplicateKeys(text)) : [];
  const decoded = decode(schema, data, options);
  const { object, strictErrors } = decoded;
  if (duplicates.length + strictErrors.length === 0) return decoded;
  // Custom resources are read first and held against their schema afterwards.
  return { object, strictErrors: isCustom ? [...duplicates, ...strictErrors] : inTextOrder([...strictErrors, ...duplicates], text) };
}

/** Upstream's decoder reports each problem where it meets it. Source: sigs.k8s.io/json UnmarshalStrict. */
function inTextOrder(errors: readonly string[], text: string): readonly string[] {
  if (errors.length < 2) return errors;
  const left = new Set(errors);
  const met = findKeys(text)
    .map(({ path, isDuplicate }) => `${isDuplicate ? "duplicate" : "unknown"} field ${JSON.stringify(strictPath(path))}`)
    .filter((error) => left.delete(error));
  return [...met, ...left];
}

/** `duplicate field "spec.replicas"` for each path that leads to declared fields or map keys; embedded objects are not looked into. */
export function duplicateFieldErrors(schema: StructSchema, paths: readonly JSONPath[]): string[] {
  const errors = paths.filter((path) => isDeclared(schema, path)).map((path) => `duplicate field ${JSON.stringify(strictPath(path))}`);
  return [...new Set(errors)];
}

function isDeclared(root: Schema, path: JSONPath): boolean {
  if (root.type === "struct" && root.custom !== undefined) return true;
  let schema: Schema | undefined = root;
  for (const [i, step] of path.entries()) {
    if (schema?.type === "list") schema = schema.items;
    else if (schema?.type === "map") schema = schema.values;
    else if (schema?.type === "struct") {
      const isTypeMeta = schema.typeMeta && i === path.length - 1 && (step === "kind" || step === "apiVersion");
      if (isTypeMeta) return true;
      schema = schema.byName.get(String(step))?.schema;
    } else return false;
  }
  return schema !== undefined;
}
