// The schema of a custom resource in the form built-in kinds have: what codecs, patches and server-side apply read.
import type { GroupVersionKind } from "../../meta/object.js";
import type { FieldSchema, ListSchema, ScalarSchema, Schema, StructSchema } from "../types.js";
import { additionalOf, itemsOf, type JSONSchemaProps } from "./props.js";

export interface StructuralOptions {
  readonly gvk: GroupVersionKind;
  /** Schema of metadata, as the registry has it for ObjectMeta. */
  readonly objectMeta: Schema;
}

/** `props` is the version's openAPIV3Schema; undefined stands for "anything goes". */
export function structuralSchema(props: JSONSchemaProps | undefined, options: StructuralOptions): StructSchema {
  const name = `${options.gvk.group}.${options.gvk.version}.${options.gvk.kind}`;
  const root: JSONSchemaProps = props ?? { type: "object", "x-kubernetes-preserve-unknown-fields": true };
  return {
    ...structOf(name, { ...root, "x-kubernetes-embedded-resource": true }, options),
    gvk: options.gvk,
    goName: options.gvk.kind,
    custom: { props, objectMeta: options.objectMeta as StructSchema },
  };
}

function fieldsOf(name: string, props: JSONSchemaProps, options: StructuralOptions): FieldSchema[] {
  const required = new Set(props.required);
  const isEmbedded = props["x-kubernetes-embedded-resource"] === true;
  const own = Object.entries(props.properties ?? {})
    .filter(([key]) => !(isEmbedded && ["metadata", "apiVersion", "kind"].includes(key)))
    .map(([key, child]) => fieldOf(key, child, required.has(key), { name: `${name}.${key}`, options }));
  return isEmbedded ? [metadataField(options.objectMeta), ...own] : own;
}

/** The fields are built on first use: an object sets few of the thousands that a schema can have. */
function structOf(name: string, props: JSONSchemaProps, options: StructuralOptions): StructSchema {
  let fields: StructSchema["fields"] | undefined;
  let byName: StructSchema["byName"] | undefined;
  return {
    type: "struct",
    name,
    goName: name.slice(name.lastIndexOf(".") + 1),
    goType: "map[string]interface {}",
    typeMeta: props["x-kubernetes-embedded-resource"] === true,
    gvk: undefined,
    atomic: props["x-kubernetes-map-type"] === "atomic",
    hasProtobuf: false,
    preserveUnknown: props["x-kubernetes-preserve-unknown-fields"] === true,
    get fields() {
      return (fields ??= fieldsOf(name, props, options));
    },
    get byName() {
      return (byName ??= new Map(this.fields.map((field) => [field.name, field])));
    },
    wire: [],
  };
}

function metadataField(objectMeta: Schema): FieldSchema {
  return { ...plainField, name: "metadata", schema: objectMeta, presence: "always" };
}

function fieldOf(name: string, props: JSONSchemaProps, required: boolean, at: { name: string; options: StructuralOptions }): FieldSchema {
  const schema = valueOf(at.name, props, at.options);
  return {
    ...plainField,
    name,
    schema,
    required,
    default: props.default,
    listType: schema.type === "list" ? listTypeOf(props) : undefined,
    listMapKeys: props["x-kubernetes-list-map-keys"] ?? [],
    atomic: props["x-kubernetes-map-type"] === "atomic",
  };
}

function listTypeOf(props: JSONSchemaProps): "atomic" | "set" | "map" {
  const given = props["x-kubernetes-list-type"];
  return given === "map" || given === "set" ? given : "atomic";
}

function valueOf(name: string, props: JSONSchemaProps, options: StructuralOptions): Schema {
  if (props["x-kubernetes-int-or-string"] === true) return anyValue;
  const items = itemsOf(props);
  if (props.type === "array" && items !== undefined) return listOf(props, valueOf(`${name}.items`, items, options));
  if (props.type !== "object") return anyValue;
  const values = additionalOf(props);
  if (values !== undefined) return { type: "map", goType: "map[string]interface {}", values: valueOf(`${name}.values`, values, options) };
  return props.additionalProperties === true ? anyValue : structOf(name, props, options);
}

function listOf(props: JSONSchemaProps, items: Schema): ListSchema {
  const listMapKeys = props["x-kubernetes-list-map-keys"] ?? [];
  return { type: "list", goType: "[]interface {}", items, wrapped: false, listType: listTypeOf(props), listMapKeys };
}

const anyValue: ScalarSchema = { type: "json", goType: "interface {}", name: undefined, strings: undefined, nested: undefined };

const plainField: Omit<FieldSchema, "name" | "schema"> = {
  presence: "given",
  required: false,
  default: undefined,
  patchStrategies: [],
  patchMergeKey: undefined,
  listType: undefined,
  listMapKeys: [],
  atomic: false,
  discriminator: false,
};
