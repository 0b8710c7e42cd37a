import { finishSteps } from "@lenj/base";
import { formatFieldError } from "../../field/field-error.js";
import { FieldPath } from "../../field/path.js";
import { validateStructuralInSteps } from "./invariants.js";
import type { JSONSchemaProps } from "./props.js";

const check = (props: JSONSchemaProps): string[] =>
  finishSteps(validateStructuralInSteps(props, FieldPath.of("schema"))).map(formatFieldError);

describe("validateStructuralInSteps()", () => {
  it("accepts what gives every value one shape", () => {
    const props: JSONSchemaProps = {
      type: "object",
      properties: {
        port: { "x-kubernetes-int-or-string": true, anyOf: [{ type: "integer" }, { type: "string" }] },
        labels: { type: "object", additionalProperties: { type: "string" } },
        choice: {
          type: "object",
          properties: { a: { type: "string" } },
          oneOf: [{ required: ["a"], properties: { a: { minLength: 1 } } }],
        },
      },
    };
    expect(check(props)).toEqual([]);
  });

  it.each<[string, JSONSchemaProps, string]>([
    ["a root without type", {}, "schema.type: Required value: must not be empty at the root"],
    ["a root that is no object", { type: "string" }, 'schema.type: Invalid value: "string": must be object at the root'],
    [
      "a field without type",
      { type: "object", properties: { a: {} } },
      "schema.properties[a].type: Required value: must not be empty for specified object fields",
    ],
    [
      "a list without items",
      { type: "object", properties: { a: { type: "array" } } },
      "schema.properties[a].items: Required value: must be specified",
    ],
    [
      "a type inside a junctor",
      { type: "object", properties: { a: { type: "string", anyOf: [{ type: "string" }] } } },
      "schema.properties[a].anyOf[0].type: Forbidden: must be empty to be structural",
    ],
    [
      "a field that only a junctor names",
      { type: "object", allOf: [{ properties: { b: { minLength: 1 } } }] },
      "schema.properties[b]: Required value: because it is defined in schema.allOf[0].properties[b]",
    ],
    [
      "rules about metadata",
      { type: "object", properties: { metadata: { type: "object", properties: { labels: { type: "object" } } } } },
      "schema.properties[metadata]: Forbidden: must not specify anything other than name and generateName, but metadata is implicitly specified",
    ],
    [
      "a pattern that cannot be read",
      { type: "object", properties: { a: { type: "string", pattern: "(a" } } },
      'schema.properties[a].pattern: Invalid value: "(a": must be a valid regular expression, but isn\'t: error parsing regexp: missing closing ): `(a`',
    ],
  ])("names %s", (_name, props, text) => {
    expect(check(props)).toEqual([text]);
  });
});
