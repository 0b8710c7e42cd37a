/**
 * The Kubernetes API types as data, for processes that serve, validate or encode them. Parsing costs a few milliseconds and some
 * megabytes, so it happens on call; the caller keeps the result.
 */
export { fingerprint } from "./gen/k8s/fingerprint.js";

import { emulatedRelease } from "@lenj/base";
import { text } from "./gen/k8s/schema-table.js";

/** Types by OpenAPI name: "io.k8s.api.core.v1.Pod". */
export interface K8sSchemaTable {
  readonly types: Readonly<Record<string, K8sTypeEntry>>;
  /** Named string types with known values, by full name: "io.k8s.api.core.v1.Protocol". */
  readonly strings: Readonly<Record<string, K8sStringsEntry>>;
}

interface K8sStringsEntry {
  readonly values: readonly string[];
  /** Other values are legal too. */
  readonly open?: boolean;
}

export interface K8sTypeEntry {
  /** "v1", "apps/v1" on kinds; "" on types that carry apiVersion and kind without belonging to one group. */
  readonly kind?: string;
  readonly form?: K8sTypeForm;
  /** Server-side apply owns the whole value. */
  readonly atomic?: boolean;
  /** No protobuf encoding. */
  readonly jsonOnly?: boolean;
  readonly fields: readonly K8sFieldEntry[];
}

/** JSON forms that differ from an object with the declared fields. */
export type K8sTypeForm =
  | "list"
  /** RFC 3339 text with seconds; null when zero. */
  | "time"
  /** RFC 3339 text with microseconds; null when zero. */
  | "micro-time"
  /** Go duration text. */
  | "duration"
  /** Canonical quantity text. */
  | "quantity"
  | "int-or-string"
  /** An embedded API object. */
  | "raw"
  /** Any JSON value. */
  | "json"
  /** A field set of server-side apply. */
  | "fields"
  /** A JSON schema, or one of its short forms. */
  | "schema-or-bool"
  | "schema-or-array"
  | "schema-or-strings";

export interface K8sFieldEntry {
  /** JSON name. */
  readonly name: string;
  readonly number: number;
  /** A scalar ("string", "bool", "int32", "int64", "double", "bytes", "any") or a key of `types`. */
  readonly type: string;
  /** Repeated, or a JSON object with string keys; absent: a single value. */
  readonly shape?: "list" | "map";
  readonly pointer?: boolean;
  readonly required?: boolean;
  /** JSON shows the zero value. */
  readonly always?: boolean;
  /** JSON shows the fields of `type` in the parent. */
  readonly inline?: boolean;
  /** Full name of the named type; a key of `strings` where its values are known. */
  readonly named?: string;
  readonly default?: unknown;
  readonly keys?: readonly string[];
  readonly set?: boolean;
  readonly patch?: string;
  readonly mergeKey?: string;
  readonly atomic?: boolean;
  readonly discriminator?: boolean;
  /** The first and the last Kubernetes release that have the field. */
  readonly since?: string;
  readonly until?: string;
  /** The first and the last release in which it is required, or the only one. */
  readonly requiredIn?: readonly string[];
  /** The last release in which `always` holds. */
  readonly alwaysUntil?: string;
  /** The feature gate without which the API server drops it. */
  readonly gate?: string;
}

/** The types with the fields of a Kubernetes release, by default the one that this process presents. */
export function loadSchemaTable(release: string = emulatedRelease()): K8sSchemaTable {
  const table = JSON.parse(text) as K8sSchemaTable;
  const isWithin = (first = release, last = release): boolean => first <= release && release <= last;
  for (const type of Object.values(table.types) as { fields: readonly K8sFieldEntry[] }[])
    type.fields = type.fields
      .filter(({ since, until }) => isWithin(since, until))
      .map((field) => (field.alwaysUntil ? { ...field, always: release <= field.alwaysUntil } : field))
      .map((field) => (field.requiredIn ? { ...field, required: isWithin(field.requiredIn[0], field.requiredIn.at(-1)) } : field));
  return table;
}

/** Descriptions by type; under "" that of the type, else by field. */
export async function loadDescriptions(): Promise<Readonly<Record<string, Readonly<Record<string, string>>>>> {
  const module = await import("./gen/k8s/descriptions.js");
  return JSON.parse(module.text) as Record<string, Record<string, string>>;
}
