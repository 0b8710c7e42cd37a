import { formatFieldError } from "../../field/field-error.js";
import type { KubernetesObject } from "../../meta/object.js";
import type { JSONSchemaProps } from "./props.js";
import { createCustomResourceRules, finalizerWarnings } from "./resource-rules.js";

const rulesOf = (spec: JSONSchemaProps) => createCustomResourceRules({ type: "object", properties: { spec } });
const objectOf = (spec: unknown): KubernetesObject =>
  ({ apiVersion: "g/v1", kind: "K", metadata: { name: "a" }, spec }) as KubernetesObject;
const create = (spec: JSONSchemaProps, value: unknown): string[] => rulesOf(spec).validateCreate(objectOf(value)).map(formatFieldError);

describe("an update of an invalid value", () => {
  const update = (spec: JSONSchemaProps, value: unknown, old: unknown): string[] =>
    rulesOf(spec).validateUpdate(objectOf(value), objectOf(old)).map(formatFieldError);

  it("may reorder a list map", () => {
    const items = { type: "object", properties: { name: { type: "string" } } };
    const spec = { type: "array", maxItems: 1, items, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"] };
    expect(update(spec, [{ name: "b" }, { name: "a" }], [{ name: "a" }, { name: "b" }])).toEqual([]);
  });

  it("is refused if the value has a field that the schema does not describe", () => {
    const spec = { type: "object", minProperties: 2, "x-kubernetes-preserve-unknown-fields": true };
    expect(update(spec, { a: 1 }, { a: 1 })).toEqual([expect.stringContaining("should have at least 2 properties")]);
  });
});

describe("createCustomResourceRules()", () => {
  it.each<[string, JSONSchemaProps, unknown, string[]]>([
    ["another type", { type: "string" }, 5, ['spec: Invalid value: "integer": spec in body must be of type string: "integer"']],
    ["a missing field", { type: "object", required: ["a"] }, {}, ["spec.a: Required value"]],
    ["a long text", { type: "string", maxLength: 2 }, "abc", ["spec: Too long: may not be more than 2 bytes"]],
    ["a short text", { type: "string", minLength: 2 }, "a", ['spec: Invalid value: "a": spec in body should be at least 2 chars long']],
    [
      "a text of another pattern",
      { type: "string", pattern: "^a+$" },
      "b",
      ["spec: Invalid value: \"b\": spec in body should match '^a+$'"],
    ],
    ["a value outside an enum", { type: "string", enum: ["x", "y"] }, "z", ['spec: Unsupported value: "z": supported values: "x", "y"']],
    [
      "a number below its minimum",
      { type: "integer", minimum: 3 },
      2,
      ["spec: Invalid value: 2: spec in body should be greater than or equal to 3"],
    ],
    [
      "a number that is no multiple",
      { type: "integer", multipleOf: 5 },
      7,
      ["spec: Invalid value: 7: spec in body should be a multiple of 5"],
    ],
    ["too many items", { type: "array", maxItems: 1, items: { type: "integer" } }, [1, 2], ["spec: Too many: 2: must have at most 1 item"]],
    [
      "a text of another format",
      { type: "string", format: "date-time" },
      "soon",
      ['spec: Invalid value: "soon": spec in body must be of type date-time: "soon"'],
    ],
    [
      "none of several schemas",
      { type: "string", anyOf: [{ pattern: "^a" }, { pattern: "^b" }] },
      "c",
      [
        '<nil>: Invalid value: "": "spec" must validate at least one schema (anyOf)',
        "spec: Invalid value: \"c\": spec in body should match '^a'",
      ],
    ],
    [
      "an element of a set twice",
      { type: "array", "x-kubernetes-list-type": "set", items: { type: "string" } },
      ["a", "b", "a"],
      ['spec[2]: Duplicate value: "a"'],
    ],
    [
      "two elements with the same keys",
      { type: "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["n"], items: { type: "object" } },
      [{ n: 1 }, { n: 1, x: 2 }],
      ['spec[1]: Duplicate value: {"n":1}'],
    ],
  ])("reports %s", (_name, props, value, errors) => {
    expect(create(props, value)).toEqual(errors);
  });

  it("takes integers and texts for int-or-string, and nothing else", () => {
    const props: JSONSchemaProps = { "x-kubernetes-int-or-string": true };
    expect(create(props, 80)).toEqual([]);
    expect(create(props, "http")).toEqual([]);
    expect(create(props, true)).toEqual(['spec: Invalid value: "boolean": spec in body must be of type integer,string: "boolean"']);
  });

  it("does not judge again what an update leaves as it was", () => {
    const rules = rulesOf({ type: "object", properties: { a: { type: "string", maxLength: 1 }, b: { type: "string", maxLength: 1 } } });
    const old = objectOf({ a: "old", b: "x" });
    expect(rules.validateUpdate(objectOf({ a: "old", b: "y" }), old)).toEqual([]);
    expect(rules.validateUpdate(objectOf({ a: "new", b: "y" }), old).map(formatFieldError)).toEqual([
      "spec.a: Too long: may not be more than 1 byte",
    ]);
  });

  it.each<JSONSchemaProps>([
    { not: { properties: { a: { maxLength: 0 } } } },
    { oneOf: [{ properties: { a: { enum: ["x"] } } }, { properties: { a: { enum: ["y"] } } }] },
  ])("accepts a valid update that leaves a field of %j unchanged", (junctor) => {
    const rules = rulesOf({ type: "object", properties: { a: { type: "string" }, b: { type: "integer" } }, ...junctor });
    expect(rules.validateUpdate(objectOf({ a: "x", b: 2 }), objectOf({ a: "x", b: 1 }))).toEqual([]);
  });

  it("looks at the replicas that a scale subresource names", () => {
    const rules = createCustomResourceRules({ type: "object" }, { specReplicasPath: ".spec.replicas" });
    expect(rules.validateCreate(objectOf({ replicas: -1 })).map(formatFieldError)).toEqual([
      ".spec.replicas: Invalid value: -1: should be a non-negative integer",
    ]);
  });
});

describe("finalizerWarnings()", () => {
  it("asks for a domain in the names of new finalizers", () => {
    const object = { metadata: { finalizers: ["mine", "example.com/x", "old"] } } as KubernetesObject;
    expect(finalizerWarnings(object, { metadata: { finalizers: ["old"] } } as KubernetesObject)).toEqual([
      'metadata.finalizers: "mine": prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers',
    ]);
  });
});
