// The declared form of the API types: plain data, generated from /proto/k8s and handed in by whoever loads it.
// Short keys and absent defaults keep it small; `registry.ts` turns it into the schemas of `types.ts` on demand.

export type {
  K8sFieldEntry as FieldEntry,
  K8sSchemaTable as SchemaTable,
  K8sTypeEntry as TypeEntry,
} from "@lenj/proto/k8s-schema";

/** Descriptions by type name; under "" that of the type itself, else by JSON field name. */
export type DescriptionTable = Readonly<Record<string, Readonly<Record<string, string>>>>;
