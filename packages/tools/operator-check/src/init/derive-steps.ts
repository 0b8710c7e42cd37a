// The steps of a first check file, from a sample custom resource. Pure.
import { isJSONObject } from "@lenj/apimachinery";
import type { KubeObject } from "@lenj/client";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { crdsOf, groupOf } from "../testbed/objects.js";

export type CustomResource = KubeObject & { readonly spec?: unknown };

const countPattern = /^(replicas|replicaCount|size|instances|members)$/;
const storagePattern = /^(storage|storageSize|size|capacity)$/;

/** Undefined unless a CRD of the setup serves the object's kind and version. */
export function versionOf(object: KubeObject, setup: readonly KubeObject[]): apiextensionsv1.CustomResourceDefinitionVersion | undefined {
  return crdsOf(setup)
    .find(({ spec }) => spec?.group === groupOf(object) && spec.names?.kind === object.kind)
    ?.spec?.versions?.find(({ name, served }) => served && object.apiVersion?.endsWith(`/${name}`));
}

/** Creates the resource, scales and resizes it, deletes it and creates it again: stale caches confuse an object with its predecessor. */
export function deriveSteps(path: string, resource: CustomResource, setup: readonly KubeObject[]): object[] {
  const target = `${resource.kind}/${resource.metadata?.name}`;
  const namespace = resource.metadata?.namespace;
  const fields = [...fieldsOf(resource.spec, versionOf(resource, setup)?.schema?.openAPIV3Schema?.properties?.["spec"], ["spec"])].sort(
    (a, b) => a.path.length - b.path.length,
  );
  const count = fields.find(({ path, value }) => countPattern.test(path.at(-1) ?? "") && Number.isInteger(value));
  const storage = fields.find(({ path, value }) => storagePattern.test(path.at(-1) ?? "") && /^\d+[MGT]i?$/.test(String(value)));
  const patch = (field: Field, value: unknown): object => ({
    patch: target,
    namespace,
    merge: field.path.reduceRight((inner, key) => ({ [key]: inner }), value),
  });
  return [
    { apply: path },
    // Two more keep a quorum's size odd.
    ...(count
      ? [patch(count, Math.min(Number(count.value) + 2, count.maximum ?? Number.POSITIVE_INFINITY)), patch(count, count.value)]
      : []),
    ...(storage
      ? [
          patch(
            storage,
            String(storage.value).replace(/\d+/, (digits) => String(2 * Number(digits))),
          ),
        ]
      : []),
    { delete: target, namespace },
    { apply: path },
  ];
}

interface Field {
  readonly path: readonly string[];
  readonly value: unknown;
  readonly maximum: number | undefined;
}

/** The mutable fields outside lists, with the schema's defaults. */
function* fieldsOf(given: unknown, schema: apiextensionsv1.JSONSchemaProps | undefined, path: readonly string[]): Generator<Field> {
  if (/self ?== ?oldSelf/.test(JSON.stringify(schema?.["x-kubernetes-validations"] ?? []))) return;
  const value = given ?? schema?.default;
  if (!isJSONObject(value)) yield { path, value, maximum: schema?.maximum };
  else
    for (const key of Object.keys({ ...value, ...schema?.properties }))
      yield* fieldsOf(value[key], schema?.properties?.[key], [...path, key]);
}
