// The JSON Schema of a file format, for editors. The reader also checks fields against each other, so it is stricter. Pure.
import type { Declaration, Field, Fields, Schema } from "./shape.js";

export function jsonSchemaOf(format: Declaration): Schema {
  const definitions: Record<string, Schema> = {};
  const mapping = (declaration: Declaration): Schema => {
    const all = alternativesOf(declaration).map((fields) => ({
      type: ["object", "null"],
      properties: Object.fromEntries(Object.entries(fields).map(([name, field]) => [name, schemaOf(field)])),
      required: Object.keys(fields).filter((name) => fields[name]?.isRequired),
      additionalProperties: false,
    }));
    return all.length > 1 ? { anyOf: all } : { ...all[0] };
  };
  const nested = (declaration: Declaration): Schema => {
    const name = declaration.title?.replaceAll(" ", "-").toLowerCase();
    if (name === undefined) return mapping(declaration);
    definitions[name] ??= mapping(declaration);
    return { allOf: [{ $ref: `#/definitions/${name}` }] };
  };
  const schemaOf = ({ help, schema, shape, isList, isRequired, default: given }: Field<unknown>): Schema => {
    const inner = shape && (isList ? { type: ["array", "null"], items: nested(shape) } : nested(shape));
    // A key without a value counts as absent.
    const forms = [schema, inner, !isRequired && schema && { type: "null" }].filter(Boolean) as Schema[];
    return { description: help, ...(given !== undefined && { default: given }), ...(forms.length > 1 ? { anyOf: forms } : forms[0]) };
  };
  return {
    $schema: "http://json-schema.org/draft-07/schema#",
    title: `Lenj ${format.title?.toLowerCase()}`,
    ...mapping(format),
    definitions,
  };
}

/** Every set of keys that a mapping may have. */
function alternativesOf({ fields = {}, includes = [], oneOf }: Declaration): Fields[] {
  const chosen = Object.entries(oneOf ?? {}).flatMap(([key, one]) =>
    alternativesOf(one).map((some) => ({ ...some, [key]: { ...(some[key] as Field<unknown>), isRequired: true } })),
  );
  const parts = [oneOf === undefined ? [{}] : chosen, ...includes.map(alternativesOf)];
  return parts.reduce<Fields[]>((all, part) => all.flatMap((some) => part.map((more) => ({ ...more, ...some }))), [fields]);
}
