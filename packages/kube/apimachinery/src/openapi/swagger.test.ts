import type { Steps } from "@lenj/base";
import { loadSchemaTable } from "@lenj/proto/testing";
import { WireReader } from "../codec/wire-reader.js";
import { allVerbs } from "../resource/define.js";
import { createSchemaRegistry } from "../schema/registry.js";
import { OpenAPIDocuments } from "./documents.js";
import type { OpenAPIResource } from "./paths.js";
import type { OpenAPISchema } from "./schemas.js";
import { component, definition, type SwaggerDocument } from "./swagger.js";
import { encodeSwagger } from "./swagger-protobuf.js";

const registry = createSchemaRegistry(loadSchemaTable());
const swagger: SwaggerDocument = new OpenAPIDocuments({
  registry,
  descriptions: { "io.k8s.api.apps.v1.Deployment": { "": "Runs pods." } },
  fingerprint: "test",
  resources: [...registry.kinds()].flatMap(({ gvk, hasProtobuf }) => {
    if (gvk === undefined || !hasProtobuf || gvk.kind.endsWith("List") || registry.kind({ ...gvk, kind: `${gvk.kind}List` }) === undefined)
      return [];
    const plural = `${gvk.kind.toLowerCase()}s`;
    return [{ gvk, listKind: `${gvk.kind}List`, plural, scope: "Namespaced" as const, verbs: allVerbs, subresources: [] }];
  }),
}).swagger();
const scalars = ["string", "number", "integer", "boolean"];

/** What makes kubectl refuse the document as a whole. */
function* problemsOf(schema: OpenAPISchema, path: string): IterableIterator<string> {
  const { $ref, type, properties, items, additionalProperties } = schema;
  if (typeof $ref === "string") {
    if (swagger.definitions[$ref.replace("#/definitions/", "")] === undefined) yield `${path}: ${$ref} leads nowhere`;
    if (type !== undefined || properties !== undefined) yield `${path}: a reference with a type`;
    return;
  }
  if (type === "array" && items === undefined) yield `${path}: an array of nothing`;
  if (type !== undefined && !["object", "array", ...scalars].includes(type as string)) yield `${path}: type ${String(type)}`;
  for (const [name, value] of Object.entries((properties ?? {}) as Record<string, OpenAPISchema>))
    yield* problemsOf(value, `${path}.${name}`);
  if (items !== undefined) yield* problemsOf(items as OpenAPISchema, `${path}[]`);
  if (additionalProperties !== undefined) yield* problemsOf(additionalProperties as OpenAPISchema, `${path}{}`);
}

/** Contents of all fields of this number, in order. */
function fieldsAt(bytes: Buffer, number: number): Buffer[] {
  const reader = new WireReader(bytes);
  const found: Buffer[] = [];
  while (!reader.done) {
    const tag = reader.uint32();
    if (tag >>> 3 === number && (tag & 7) === 2) found.push(reader.payload());
    else reader.skipField(tag & 7);
  }
  return found;
}

function only(bytes: Buffer, ...path: number[]): Buffer {
  return path.reduce((inner, number) => fieldsAt(inner, number)[0] as Buffer, bytes);
}

describe("OpenAPI v2", () => {
  it("holds definitions that kubectl understands, for every built-in kind", () => {
    const problems = Object.entries(swagger.definitions).flatMap(([name, schema]) => [...problemsOf(schema, name)]);
    expect(problems).toEqual([]);
    expect(Object.keys(swagger.definitions).length).toBeGreaterThan(400);
  });

  it("allows every scalar where the server takes several types", () => {
    expect(swagger.definitions["io.k8s.apimachinery.pkg.api.resource.Quantity"]).toEqual({ type: "string" });
    expect(swagger.definitions["io.k8s.apimachinery.pkg.util.intstr.IntOrString"]).toEqual({ type: "string", format: "int-or-string" });
  });

  it("keeps no type where it would be narrower than a custom resource's schema", () => {
    const inner = { type: "object", properties: { a: { type: "string" } } };
    expect(definition({ ...inner, "x-kubernetes-preserve-unknown-fields": true })).toEqual({
      "x-kubernetes-preserve-unknown-fields": true,
    });
    expect(definition({ ...inner, nullable: true })).toEqual({});
    expect(definition({ "x-kubernetes-int-or-string": true, anyOf: [{ type: "integer" }, { type: "string" }] })).toEqual({
      "x-kubernetes-int-or-string": true,
    });
  });

  it("shows a kind that keeps unknown fields as any object", () => {
    const kinds = { "x-kubernetes-group-version-kind": [{ group: "a.example", version: "v1", kind: "Any" }] };
    const schema = { type: "object", properties: { kind: { type: "string" } }, "x-kubernetes-preserve-unknown-fields": true, ...kinds };
    expect(component(schema)).toEqual({ type: "object", ...kinds });
  });

  it("names parameters and bodies of endpoints", () => {
    const path = swagger.paths["/apis/apps/v1/namespaces/{namespace}/deployments"] as Record<string, Record<string, unknown[]>>;
    expect(path["post"]?.["parameters"]?.[0]).toEqual({
      name: "body",
      in: "body",
      required: true,
      schema: { $ref: "#/definitions/io.k8s.api.apps.v1.Deployment" },
    });
    const shared = swagger["parameters"] as Record<string, unknown>;
    const parameters = (path["parameters"] as unknown as { $ref: string }[]).map(({ $ref }) => shared[$ref.replace("#/parameters/", "")]);
    expect(parameters).toContainEqual(expect.objectContaining({ name: "namespace", in: "path", type: "string" }));
  });

  it("says the same as protobuf", () => {
    const bytes = encodeSwagger(swagger);
    expect(only(bytes, 1).toString()).toBe("2.0");
    const definitions = new Map(fieldsAt(only(bytes, 9), 1).map((entry) => [only(entry, 1).toString(), only(entry, 2)]));
    expect([...definitions.keys()]).toEqual(Object.keys(swagger.definitions));
    const deployment = definitions.get("io.k8s.api.apps.v1.Deployment") as Buffer;
    expect(only(deployment, 4).toString()).toBe("Runs pods.");
    expect(only(deployment, 22, 1).toString()).toBe("object");
    const kinds = fieldsAt(deployment, 31).find(
      (extension) => only(extension, 1).toString() === "x-kubernetes-group-version-kind",
    ) as Buffer;
    expect(only(kinds, 2, 2).toString()).toBe("- group: apps\n  kind: Deployment\n  version: v1\n");
    const properties = fieldsAt(only(deployment, 25), 1).map((property) => [
      only(property, 1).toString(),
      only(property, 2, 1)?.toString(),
    ]);
    expect(properties).toContainEqual(["spec", "#/definitions/io.k8s.api.apps.v1.DeploymentSpec"]);
    expect(fieldsAt(only(bytes, 8), 2)).toHaveLength(Object.keys(swagger.paths).length);
  });
});

describe("OpenAPI documents with custom resources", () => {
  let reads = 0;
  const custom = (kind: string): OpenAPIResource => ({
    gvk: { group: "example.com", version: "v1", kind },
    listKind: `${kind}List`,
    plural: `${kind.toLowerCase()}s`,
    scope: "Namespaced",
    verbs: allVerbs,
    subresources: [],
    definition: {
      get properties() {
        if (kind === "Kept") reads += 1;
        return { spec: { type: "string", description: `The spec of ${kind}.` } };
      },
    },
  });
  const documentsOf = (resources: readonly OpenAPIResource[]): OpenAPIDocuments =>
    new OpenAPIDocuments({ registry, descriptions: {}, fingerprint: "test", resources });

  function run<T>(steps: Steps<T>): { readonly result: T; readonly count: number } {
    for (let count = 0; ; count += 1) {
      const step = steps.next();
      if (step.done === true) return { result: step.value, count };
    }
  }

  it.each(["json", "protobuf"] as const)("encodes only new resources again, and gives the %s of a fresh build", (encoding) => {
    const [kept, added] = [custom("Kept"), custom("Added")];
    const documents = documentsOf([custom("Removed"), kept]);
    run(documents.buildSwagger(encoding));
    reads = 0;
    documents.replace([added, kept]);
    const bytes = Buffer.concat(run(documents.buildSwagger(encoding)).result);
    expect(reads).toBe(0);
    const fresh = documentsOf([added, kept]).swagger();
    expect(reads).toBeGreaterThan(0);
    expect(bytes.equals(encoding === "json" ? Buffer.from(JSON.stringify(fresh)) : encodeSwagger(fresh))).toBe(true);
    expect(bytes.includes("Removed")).toBe(false);
  });

  it("refers to the built-in Scale, and lets no CRD replace a built-in type", () => {
    const scale = { name: "scale", gvk: { group: "autoscaling", version: "v1", kind: "Scale" }, verbs: ["get" as const] };
    const impostor = { ...custom("Scale"), gvk: { group: "autoscaling.api.k8s.io", version: "v1", kind: "Scale" } };
    const { definitions } = documentsOf([{ ...custom("Set"), subresources: [scale] }, impostor]).swagger();
    expect(definitions["io.k8s.api.autoscaling.v1.Scale"]).toHaveProperty("properties.status");
    expect(JSON.stringify(documentsOf([{ ...custom("Set"), subresources: [scale] }]).swagger())).not.toContain('/autoscaling.v1.Scale"');
  });

  it("describes /version", () => {
    expect(JSON.parse(Buffer.from(documentsOf([]).document("version")?.bytes ?? []).toString())).toHaveProperty([
      "paths",
      "/version/",
      "get",
    ]);
  });

  it("takes at least one step per resource, and is not disturbed by a change between steps", () => {
    const documents = documentsOf(Array.from({ length: 100 }, (_, number) => custom(`Kind${number}`)));
    expect(run(documents.buildDocument("apis/example.com/v1")).count).toBeGreaterThan(100);
    const steps = documents.buildSwagger("json");
    steps.next();
    documents.replace([]);
    const { result, count } = run(steps);
    expect(count).toBeGreaterThan(100);
    expect(JSON.parse(Buffer.concat(result).toString()).definitions).toHaveProperty(["com.example.v1.Kind99"]);
  });
});
