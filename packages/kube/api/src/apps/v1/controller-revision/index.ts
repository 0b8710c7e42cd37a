import {
  age,
  column,
  defineResource,
  defineTable,
  type FieldError,
  FieldPath,
  isJSONObject,
  name,
  parseAPIVersion,
  required,
  validateImmutable,
  validateNonNegative,
} from "@lenj/apimachinery";
import type { appsv1 } from "@lenj/proto/k8s";

export const controllerRevision = defineResource<appsv1.ControllerRevision>({
  gvk: { group: "apps", version: "v1", kind: "ControllerRevision" },
  plural: "controllerrevisions",
  scope: "Namespaced",
  storageVersionHash: "85nkx63pcBU=",
  strategy: {
    validateCreate: (object) => [
      ...validate(object),
      ...(isJSONObject(object.data)
        ? []
        : [required("data", (object.data ?? undefined) === undefined ? "data is mandatory" : "data must be a valid JSON object")]),
    ],
    validateUpdate: (object, old) => [...validate(object), ...validateImmutable(object.data, old.data, FieldPath.of("data"))],
  },
  table: defineTable<appsv1.ControllerRevision>([
    name,
    [column("Controller", { description: "Controller that owns this revision." }), formatController],
    [column("Revision", { description: "Revision number." }), ({ revision }) => revision ?? 0],
    age,
  ]),
});

function validate({ revision }: appsv1.ControllerRevision): FieldError[] {
  return validateNonNegative(revision, FieldPath.of("revision"));
}

function formatController({ metadata }: appsv1.ControllerRevision): string {
  const owner = metadata?.ownerReferences?.find((reference) => reference.controller === true);
  if (owner === undefined) return "<none>";
  const { group } = parseAPIVersion(owner.apiVersion);
  const kind = owner.kind.toLowerCase();
  return `${group === "" ? kind : `${kind}.${group}`}/${owner.name}`;
}
