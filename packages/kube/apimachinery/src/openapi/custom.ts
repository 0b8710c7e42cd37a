// Components of custom resources: their definition's schema as it is, completed with what every object has.
import type { GroupVersionKind } from "../meta/object.js";
import type { OpenAPIResource } from "./paths.js";
import { type OpenAPISchema, typeMetaProperty } from "./schemas.js";

const metaPackage = "io.k8s.apimachinery.pkg.apis.meta.v1";

/** "stable.example.com", v1, CronTab -> "com.example.stable.v1.CronTab". */
export function customName({ group, version, kind }: GroupVersionKind): string {
  return [...group.split(".").reverse(), version, kind].join(".");
}

/** The kind and its list, by component name. */
export function customDefinitions(resource: OpenAPIResource): Record<string, OpenAPISchema> {
  const { gvk, listKind, definition = {}, selectableFields = [] } = resource;
  const own = customName(gvk);
  const listGVK = { ...gvk, kind: listKind };
  const properties = (definition["properties"] ?? {}) as Record<string, unknown>;
  const selectable = selectableFields.length > 0 && {
    "x-kubernetes-selectable-fields": selectableFields.map(({ label }) => ({ fieldPath: label })),
  };
  const object = {
    ...definition,
    type: "object",
    properties: {
      ...properties,
      ...typeMetaProperty,
      metadata: {
        allOf: [{ $ref: `#/components/schemas/${metaPackage}.ObjectMeta` }],
        description: "Standard object's metadata, such as name, labels and annotations.",
      },
    },
    "x-kubernetes-group-version-kind": [kindEntry(gvk)],
    ...selectable,
  };
  const list = {
    description: `A list of ${gvk.kind} objects.`,
    type: "object",
    required: ["items"],
    properties: {
      ...typeMetaProperty,
      items: { type: "array", items: { $ref: `#/components/schemas/${own}` } },
      metadata: { allOf: [{ $ref: `#/components/schemas/${metaPackage}.ListMeta` }] },
    },
    "x-kubernetes-group-version-kind": [kindEntry(listGVK)],
    ...selectable,
  };
  return { [own]: object, [customName(listGVK)]: list };
}

function kindEntry({ group, kind, version }: GroupVersionKind): GroupVersionKind {
  return { group, kind, version };
}
