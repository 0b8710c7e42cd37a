// CRDs of the shape that controller-gen writes: nested objects and lists, a description for each field, some patterns, defaults and rules.

export const definitionsPath = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** As JSON, with its description. */
const fieldBytes = 250;
const words = "secret volume policy target source mode selector endpoint timeout region image probe label route limit class key".split(" ");
const word = (n: number): string => words[n % words.length] as string;

function leaf(n: number): object {
  if (n % 100 === 0)
    return { type: "integer", "x-kubernetes-validations": [{ rule: `self >= 0 && self < ${n}`, message: "out of range" }] };
  if (n % 20 === 1) return { type: "string", pattern: "^(0|(([0-9]+)h)?(([0-9]+)m)?(([0-9]+)s)?)$" };
  if (n % 20 === 2) return { type: "string", enum: ["Always", "Never", "IfNotPresent"], default: "Always" };
  return [{ type: "string" }, { type: "integer", format: "int32" }, { type: "string" }, { type: "boolean" }][n % 4] as object;
}

/** A schema of `count` fields, numbered from `first`. */
function schema(first: number, count: number): object {
  const description = `Field ${first}: ${Array.from({ length: 25 }, (_, n) => word(first * (n + 1) + ((first * n) >> 4))).join(" ")}.`;
  if (count <= 1) return { description, ...leaf(first) };
  const properties: Record<string, object> = {};
  const [end, share] = [first + count, Math.ceil((count - 1) / 8)];
  for (let n = first + 1; n < end; n += share) properties[`${word(n)}${n % 41}`] = schema(n, Math.min(share, end - n));
  const object = { type: "object", properties };
  return first % 5 === 4 ? { description, type: "array", maxItems: 16, items: object } : { description, ...object };
}

/** Ten CRDs share a group. */
export const groupOf = (id: number): string => `g${Math.floor(id / 10)}.lenj.example`;
export const definitionName = (id: number): string => `k${id}s.${groupOf(id)}`;

/** Another `edition` differs in the last field of the schema. */
export function definition(id: number, sizeBytes: number, edition = 0): object {
  const properties = {
    spec: schema(id * 5, Math.round(sizeBytes / fieldBytes)),
    status: { type: "object", description: `Edition ${edition}.`, "x-kubernetes-preserve-unknown-fields": true },
  };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: definitionName(id) },
    spec: {
      group: groupOf(id),
      scope: "Namespaced",
      names: { plural: `k${id}s`, kind: `K${id}` },
      versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object", properties } } }],
    },
  };
}

/** Most CRDs are small, and a few embed pod templates: 37 KB on average. */
export const usualSizeBytes = (id: number): number => (id % 50 === 49 ? 500_000 : id % 10 === 9 ? 120_000 : 20_000);

/** A custom resource of 1 KB. */
export function instance(id: number): object {
  const conditions = words.slice(0, 8).map((type) => ({ type, status: "True", reason: "Reconciled", message: words.slice(8).join(" ") }));
  return { apiVersion: `${groupOf(id)}/v1`, kind: `K${id}`, metadata: { generateName: "item-" }, status: { conditions } };
}
