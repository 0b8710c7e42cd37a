import { formatFieldError } from "../../field/field-error.js";
import { FieldPath } from "../../field/path.js";
import type { KubernetesObject } from "../../meta/object.js";
import { checkDefaults } from "./definition-defaults.js";
import type { JSONSchemaProps, ValidationRule } from "./props.js";
import { createCustomResourceRules } from "./resource-rules.js";

const check = (props: JSONSchemaProps, spec: unknown): string[] =>
  createCustomResourceRules({ type: "object", properties: { spec: props } })
    .validateCreate({ spec } as unknown as KubernetesObject)
    .map(formatFieldError);

const ruled = (props: JSONSchemaProps, rule: ValidationRule): JSONSchemaProps => ({ ...props, "x-kubernetes-validations": [rule] });
const text: JSONSchemaProps = { type: "string" };

it.each<[string, JSONSchemaProps, unknown, string?]>([
  ["a price in cents", { type: "number", multipleOf: 0.01 }, 19.99],
  ["half a cent", { type: "number", multipleOf: 0.01 }, 19.995, "should be a multiple of 0.01"],
  ["a fraction in an enum of integers", { type: "number", enum: [1, 2] }, 1.5],
  ["a large bound", { type: "number", maximum: 1e6 }, 2_000_000.5, "2.0000005e+06: spec in body should be less than or equal to 1e+06"],
  ["a bound beyond 64 bits", { type: "number", maximum: 1e19 }, 5, "less than or equal to -9223372036854775808"],
  ["bytes with a slash", ruled({ ...text, format: "byte" }, { rule: "size(self) > 0" }), "YWI/", "illegal base64 data at input byte 3"],
  ["bytes that no rule reads", ruled({ ...text, format: "byte" }, { rule: "true" }), "YWI/"],
  ["a time in lower case", ruled({ ...text, format: "date-time" }, { rule: "self == self" }), "2024-01-01T00:00:00z", 'extra text: "z"'],
  [
    "a fieldPath into a map",
    ruled({ type: "object", properties: { m: { type: "object", additionalProperties: text } } }, { rule: "false", fieldPath: ".m.a" }),
    {},
    "spec.m[a]: ",
  ],
  [
    "oldSelf in a message alone",
    ruled(text, { rule: "false", messageExpression: "oldSelf == 'a' ? 'same' : 'other'" }),
    "a",
    "failed rule: false",
  ],
  ["a quantity plus zero", ruled(text, { rule: "quantity(self).add(quantity('0.0')).isInteger()" }), "1k"],
  ["a version beyond 64 bits", ruled(text, { rule: "!isSemver(self)" }), "1.0.18446744073709551616"],
])("validates %s", (_, props, value, error = "") => {
  expect(check(props, value)).toEqual(error === "" ? [] : [expect.stringContaining(error)]);
});

it.each<[string, JSONSchemaProps, string?]>([
  ["that a transition rule refuses", ruled({ ...text, default: "a" }, { rule: "self != oldSelf" }), "failed rule"],
  [
    "in a list that preserves fields",
    { type: "array", items: { type: "object" }, "x-kubernetes-preserve-unknown-fields": true, default: [{ a: 1 }] },
  ],
  ["that is pruned below a map", { type: "object", additionalProperties: true, default: { a: { b: 1 } } }, "must not have unknown fields"],
])("checks a default %s", (_, props, error = "") => {
  const steps = checkDefaults(props, FieldPath.of("schema"), undefined, false);
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  expect(step.value.map(formatFieldError)).toEqual(error === "" ? [] : [expect.stringContaining(error)]);
});
