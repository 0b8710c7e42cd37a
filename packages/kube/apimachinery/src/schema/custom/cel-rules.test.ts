import { formatFieldError } from "../../field/field-error.js";
import type { KubernetesObject } from "../../meta/object.js";
import { compileRuleTree, runRules } from "./cel-rules.js";
import type { JSONSchemaProps, ValidationRule } from "./props.js";
import { createCustomResourceRules } from "./resource-rules.js";

const objectOf = (spec: unknown): KubernetesObject =>
  ({ apiVersion: "g/v1", kind: "K", metadata: { name: "a" }, spec }) as KubernetesObject;

function check(rule: ValidationRule, props: JSONSchemaProps, spec: unknown, old?: unknown): string[] {
  const schema: JSONSchemaProps = { type: "object", properties: { spec: { ...props, "x-kubernetes-validations": [rule] } } };
  const rules = createCustomResourceRules(schema);
  const errors = old === undefined ? rules.validateCreate(objectOf(spec)) : rules.validateUpdate(objectOf(spec), objectOf(old));
  return errors.map(formatFieldError);
}

const replicas: JSONSchemaProps = { type: "object", properties: { min: { type: "integer" }, max: { type: "integer" } } };

describe("x-kubernetes-validations", () => {
  it("reports a rule that does not hold, with its own words if it has any", () => {
    const spec = { min: 3, max: 1 };
    expect(check({ rule: "self.min <= self.max" }, replicas, spec)).toEqual(["spec: Invalid value: failed rule: self.min <= self.max"]);
    expect(check({ rule: "self.min <= self.max", message: "too many" }, replicas, spec)).toEqual(["spec: Invalid value: too many"]);
    const messageExpression = "'min is %d'.format([self.min])";
    expect(check({ rule: "self.min <= self.max", messageExpression }, replicas, spec)).toEqual(["spec: Invalid value: min is 3"]);
    expect(check({ rule: "self.min <= self.max" }, replicas, { min: 1, max: 1 })).toEqual([]);
  });

  it("reads every duration that the format allows", () => {
    const shorter = (value: string): string[] =>
      check({ rule: "self < duration('25h')", message: "long" }, { type: "string", format: "duration" }, value);
    expect([shorter("1d"), shorter("1 day 2 hours")]).toEqual([[], ['spec: Invalid value: "1 day 2 hours": long']]);
  });

  it("names the field and the reason that the rule names", () => {
    const rule = { rule: "self.min <= self.max", fieldPath: ".max", reason: "FieldValueForbidden", message: "no" };
    expect(check(rule, replicas, { min: 3, max: 1 })).toEqual(["spec.max: Forbidden: no"]);
  });

  it("holds transition rules against the old value, where there is one", () => {
    const rule = { rule: "self.min >= oldSelf.min", message: "may not shrink" };
    expect(check(rule, replicas, { min: 1 })).toEqual([]);
    expect(check(rule, replicas, { min: 1 }, { min: 2 })).toEqual(["spec: Invalid value: may not shrink"]);
    const optional = { rule: "oldSelf.hasValue() || self.min == 0", optionalOldSelf: true, message: "starts at 0" };
    expect(check(optional, replicas, { min: 1 })).toEqual(["spec: Invalid value: starts at 0"]);
    expect(check(optional, replicas, { min: 1 }, { min: 0 })).toEqual([]);
  });

  it("warns instead of refusing what an update left as it was", () => {
    const schema: JSONSchemaProps = {
      type: "object",
      properties: {
        spec: {
          type: "object",
          properties: {
            a: { type: "string", "x-kubernetes-validations": [{ rule: "self.size() < 2", message: "long" }] },
            b: { type: "string" },
          },
        },
      },
    };
    const warnings: string[] = [];
    const rules = createCustomResourceRules(schema);
    const errors = rules.validateUpdate(objectOf({ a: "old", b: "2" }), objectOf({ a: "old", b: "1" }), (text) => void warnings.push(text));
    expect({ errors, warnings }).toEqual({ errors: [], warnings: ['spec.a: Invalid value: "old": long'] });
  });

  it("does not run rules over objects whose shape is wrong", () => {
    const errors = check({ rule: "self.min <= self.max" }, replicas, { min: "x", max: 1 });
    expect(errors.at(-1)).toBe(
      "<nil>: Invalid value: null: some validation rules were not checked because the object was invalid; correct the existing errors to complete validation",
    );
  });

  it("tells of an evaluation that fails, and of one that is too dear", () => {
    expect(check({ rule: "self.min <= self.max" }, replicas, { min: 1 })).toEqual([
      'spec: Invalid value: "object": no such key: max evaluating rule: self.min <= self.max',
    ]);
    const list: JSONSchemaProps = { type: "array", items: { type: "integer" } };
    const dear = check(
      { rule: "self.all(a, self.all(b, a + b >= 0))" },
      list,
      Array.from({ length: 1_000 }, () => 1),
    );
    expect(dear[0]).toContain("no further validation rules will be run due to call cost exceeds limit");
  });
});

it("fails a value under rules that have no type", () => {
  const items = { type: "object", "x-kubernetes-validations": [{ rule: "true" }] };
  const root = compileRuleTree({ type: "object", properties: { spec: { type: "object", items } } } as JSONSchemaProps);
  expect(root && runRules(root, { spec: [{}] }).errors).toMatchObject([{ field: "spec[0]", body: expect.stringContaining("declType") }]);
});
