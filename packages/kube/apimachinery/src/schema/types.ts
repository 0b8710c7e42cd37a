// Schemas: what the API machinery knows of a type. Built-in kinds and custom resources have the same form.
//
// A schema describes the JSON form of a value; where a protobuf form exists, fields carry its numbers. Schemas are immutable and
// may refer to each other in cycles (JSONSchemaProps), so fields resolve their schema lazily through a getter.
// Readers: normal-form.ts, decode.ts (types and normal form), lookup.ts (patches), ../codec (protobuf), ../openapi.
import type { K8sTypeForm } from "@lenj/proto/k8s-schema";
import type { GroupVersionKind } from "../meta/object.js";
import type { JSONSchemaProps } from "./custom/props.js";

export type Schema = ScalarSchema | ListSchema | MapSchema | StructSchema;

/** Leaves, including those whose JSON form is more than one primitive. "bytes" is Base64 text. */
export type ScalarType = "string" | "bool" | "int32" | "int64" | "double" | "bytes" | Exclude<K8sTypeForm, "list">;

export interface ScalarSchema {
  readonly type: ScalarType;
  /** As error messages of the Go implementation name it: "int32", "v1.PullPolicy". */
  readonly goType: string;
  /** OpenAPI name of the declaring type, for those that have one (Time, Quantity, RawExtension…). */
  readonly name: string | undefined;
  /** Legal or known strings. */
  readonly strings: { readonly values: readonly string[]; readonly open: boolean } | undefined;
  /** JSON schema used by the short forms of JSONSchemaProps. */
  readonly nested: StructSchema | undefined;
}

export interface ListSchema {
  readonly type: "list";
  readonly goType: string;
  readonly items: Schema;
  /** Wrapped in a message of its own on the protobuf wire (ExtraValue, Verbs). */
  readonly wrapped: boolean;
  /** Lists of custom resources that are no field of an object (elements of lists and maps): what a field says of its list otherwise. */
  readonly listType?: "atomic" | "set" | "map";
  readonly listMapKeys?: readonly string[];
}

export interface MapSchema {
  readonly type: "map";
  readonly goType: string;
  readonly values: Schema;
}

export interface StructSchema {
  readonly type: "struct";
  /** OpenAPI name: "io.k8s.api.apps.v1.Deployment". */
  readonly name: string;
  /** Last part of the name, as error messages show it: "Deployment". */
  readonly goName: string;
  /** "v1.Deployment". */
  readonly goType: string;
  /** JSON carries `kind` and `apiVersion`, which are not in `fields`. */
  readonly typeMeta: boolean;
  /** Set on API kinds. */
  readonly gvk: GroupVersionKind | undefined;
  /** Server-side apply owns the whole value, unless the referring field says otherwise. */
  readonly atomic: boolean;
  readonly hasProtobuf: boolean;
  /** Unknown fields are kept (custom resources with x-kubernetes-preserve-unknown-fields). */
  readonly preserveUnknown: boolean;
  /** In declaration order, inlined fields in place of the field that inlines them. */
  readonly fields: readonly FieldSchema[];
  /** The same fields by JSON name. */
  readonly byName: ReadonlyMap<string, FieldSchema>;
  /** As protobuf sees it: inlined messages are fields of their own. In order of number. */
  readonly wire: readonly WireField[];
  /** Custom resources are decoded by their definition; `fields` is the view that patches and server-side apply have of it. */
  readonly custom?: CustomForm;
}

export interface CustomForm {
  /** The version's openAPIV3Schema; undefined: anything goes. */
  readonly props: JSONSchemaProps | undefined;
  readonly objectMeta: StructSchema;
}

/**
 * When JSON shows a field.
 * - `non-zero`: not when zero, empty or null.
 * - `always`: also when absent from the input, then as the zero value of its type.
 * - `given`: when given, whatever the value; null counts as absent.
 * - `or-null`: always, as null when absent.
 */
export type Presence = "non-zero" | "always" | "given" | "or-null";

export interface FieldSchema {
  readonly name: string;
  readonly schema: Schema;
  readonly presence: Presence;
  readonly required: boolean;
  /** Declared default (JSON), or undefined. Shared: clone before placing it in an object. */
  readonly default: unknown;
  /** How strategic merge patch treats the field. */
  readonly patchStrategies: readonly PatchStrategy[];
  readonly patchMergeKey: string | undefined;
  /** Lists: how server-side apply identifies elements. Undefined for other types. */
  readonly listType: "atomic" | "set" | "map" | undefined;
  readonly listMapKeys: readonly string[];
  /** Maps and structs: server-side apply owns the value as a whole. */
  readonly atomic: boolean;
  readonly discriminator: boolean;
}

export type PatchStrategy = "merge" | "retainKeys" | "replace";

export type WireField =
  | { readonly number: number; readonly field: FieldSchema; readonly inline: undefined }
  | { readonly number: number; readonly field: undefined; readonly inline: StructSchema };

/** Schemas by name and by kind. */
export interface SchemaRegistry {
  /** By OpenAPI name. */
  type(name: string): Schema | undefined;
  kind(gvk: GroupVersionKind): StructSchema | undefined;
  /** Kinds in declaration order. */
  kinds(): IterableIterator<StructSchema>;
}
