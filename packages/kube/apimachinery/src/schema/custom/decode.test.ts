import { loadSchemaTable } from "@lenj/proto/testing";
import { decodeJSON } from "../decode-json.js";
import { decode } from "../normal-form.js";
import { createSchemaRegistry } from "../registry.js";
import type { StructSchema } from "../types.js";
import type { JSONSchemaProps } from "./props.js";
import { structuralSchema } from "./struct-view.js";

const objectMeta = createSchemaRegistry(loadSchemaTable()).type("io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta") as StructSchema;
const gvk = { group: "shop.example.com", version: "v1", kind: "Widget" };
const head = { apiVersion: "shop.example.com/v1", kind: "Widget", metadata: { name: "a" } };

const schemaOf = (spec: JSONSchemaProps): StructSchema => structuralSchema({ type: "object", properties: { spec } }, { gvk, objectMeta });

function decodeSpec(spec: JSONSchemaProps, value: unknown): { spec: unknown; unknown: readonly string[] } {
  const { object, strictErrors } = decode(schemaOf(spec), { ...head, spec: value }, { unknownFields: true });
  return { spec: (object as Record<string, unknown>)["spec"], unknown: strictErrors };
}

describe("decode() of custom resources", () => {
  it("drops fields that the schema does not name, and says which", () => {
    const props: JSONSchemaProps = {
      type: "object",
      properties: { a: { type: "array", items: { type: "object", properties: { b: { type: "string" } } } } },
    };
    expect(decodeSpec(props, { a: [{ b: "x", c: 1 }], d: null })).toEqual({
      spec: { a: [{ b: "x" }] },
      unknown: ['unknown field "spec.a[0].c"', 'unknown field "spec.d"'],
    });
  });

  it("keeps unknown fields where the schema preserves them, until a property is named again", () => {
    const props: JSONSchemaProps = {
      type: "object",
      "x-kubernetes-preserve-unknown-fields": true,
      properties: { strict: { type: "object", properties: { a: { type: "string" } } } },
    };
    expect(decodeSpec(props, { free: { any: [1] }, strict: { a: "x", b: 2 } })).toEqual({
      spec: { free: { any: [1] }, strict: { a: "x" } },
      unknown: ['unknown field "spec.strict.b"'],
    });
  });

  it("fills in defaults at every depth at once, also inside defaults", () => {
    const props: JSONSchemaProps = {
      type: "object",
      default: {},
      properties: { port: { type: "object", default: {}, properties: { number: { type: "integer", default: 80 } } } },
    };
    const schema = schemaOf(props);
    const once = decode(schema, head).object;
    expect(once).toEqual({ ...head, spec: { port: { number: 80 } } });
    expect(decode(schema, once).object).toEqual(once);
  });

  it("takes null for nothing unless the field is nullable", () => {
    const props: JSONSchemaProps = {
      type: "object",
      properties: {
        a: { type: "string", nullable: true },
        b: { type: "string" },
        c: { type: "integer", default: 3 },
        d: { type: "integer", nullable: true, default: 3 },
        e: { type: "array", items: { type: "integer", default: 4 } },
        f: { type: "object", additionalProperties: { type: "integer", default: 5 } },
      },
    };
    expect(decodeSpec(props, { a: null, b: null, c: null, d: null, e: [null, 1], f: { x: null } }).spec).toEqual({
      a: null,
      c: 3,
      d: null,
      e: [4, 1],
      f: { x: 5 },
    });
  });

  it("types the metadata of embedded resources", () => {
    const props: JSONSchemaProps = { type: "object", "x-kubernetes-embedded-resource": true, "x-kubernetes-preserve-unknown-fields": true };
    const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: "x", nonsense: 1 }, spec: { any: true } };
    expect(decodeSpec(props, pod)).toEqual({
      spec: { ...pod, metadata: { name: "x" } },
      unknown: ['unknown field "spec.metadata.nonsense"'],
    });
    expect(() => decodeSpec(props, { ...pod, metadata: { name: 5 } })).toThrow("spec.metadata: Invalid value");
  });

  it("applies defaults to embedded metadata, and only those that metadata has a field for", () => {
    const embedded = (metadata: JSONSchemaProps): JSONSchemaProps => ({
      type: "object",
      "x-kubernetes-embedded-resource": true,
      properties: { metadata },
    });
    const fields = { name: { type: "string", default: "x" }, other: { type: "string", default: "y" }, labels: { type: "object" } };
    expect(decodeSpec(embedded({ type: "object", properties: fields }), { metadata: { labels: { a: "b" } } })).toEqual({
      spec: { metadata: { name: "x", labels: { a: "b" } } },
      unknown: [],
    });
    expect(decodeSpec(embedded({ type: "object", default: { name: "x", other: "y" } }), {})).toEqual({
      spec: { metadata: { name: "x" } },
      unknown: [],
    });
  });

  it("reports unknown fields of embedded metadata last", () => {
    const props: JSONSchemaProps = { type: "object", "x-kubernetes-embedded-resource": true };
    expect(decodeSpec(props, { metadata: { a: 1 }, z: 1 }).unknown).toEqual(['unknown field "spec.z"', 'unknown field "spec.metadata.a"']);
  });

  it("repairs the metadata of a stored object", () => {
    const schema = schemaOf({ type: "object", "x-kubernetes-embedded-resource": true });
    const metadata = { name: "a", annotations: { count: 1 } };
    expect(decode(schema, { ...head, metadata, spec: { kind: 5, metadata } }, { repairsMetadata: true }).object).toEqual({
      ...head,
      metadata: { name: "a", generation: 1 },
      spec: { metadata: { name: "a" } },
    });
  });

  it("refuses text that opens lists without end", () => {
    expect(() => decodeJSON(schemaOf({ type: "object" }), "[".repeat(100_000))).toThrow("invalid character '[' exceeded max depth");
  });

  it("keeps integers beyond 2^53 exact", () => {
    const text = `{"apiVersion":"shop.example.com/v1","kind":"Widget","spec":{"n":9007199254740993,"f":1.5}}`;
    const schema = schemaOf({ type: "object", properties: { n: { type: "integer", format: "int64" }, f: { type: "number" } } });
    expect(decodeJSON(schema, text).object).toMatchObject({ spec: { n: 9007199254740993n, f: 1.5 } });
  });

  it("refuses values that are no object, and nesting without end", () => {
    expect(() => decode(schemaOf({ type: "object" }), [])).toThrow(
      "json: cannot unmarshal array into Go value of type map[string]interface {}",
    );
    let deep: unknown = 1;
    for (let i = 0; i < 1_100; i++) deep = { a: deep };
    expect(() => decodeSpec({ type: "object", "x-kubernetes-preserve-unknown-fields": true }, deep)).toThrow("exceeded max depth");
  });
});
