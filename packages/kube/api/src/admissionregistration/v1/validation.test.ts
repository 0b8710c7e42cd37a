import { type FieldError, formatFieldError } from "@lenj/apimachinery";
import { validateMutatingPolicy, validateValidatingBinding, validateValidatingPolicy } from "./policy-validation.js";
import { validateWebhooks } from "./webhook-validation.js";

/** Objects as clients send them: not all are of the type. */
const check = (validate: (object: never, old?: never) => FieldError[], object: unknown, old?: unknown): string[] =>
  validate(object as never, old as never).map(formatFieldError);
const webhook = {
  name: "a.b.example",
  clientConfig: { url: "https://example.com" },
  sideEffects: "None",
  admissionReviewVersions: ["v1"],
  rules: [{ operations: ["CREATE"], apiGroups: [""], apiVersions: ["v1"], resources: ["pods"] }],
};

describe("webhook configurations", () => {
  it("are taken when complete", () => {
    expect(check(validateWebhooks, { webhooks: [webhook] })).toEqual([]);
  });

  it("are refused with every mistake", () => {
    const rule = { operations: ["*", "CREATE"], apiGroups: [""], apiVersions: [], resources: ["a/*", "a/b"] };
    const bad = { ...webhook, name: "b.example", clientConfig: {}, sideEffects: "Some", timeoutSeconds: 31, rules: [rule] };
    expect(check(validateWebhooks, { webhooks: [bad] })).toEqual([
      'webhooks[0].name: Invalid value: "b.example": should be a domain with at least three segments separated by dots',
      `webhooks[0].rules[0].operations: Invalid value: ["*","CREATE"]: if '*' is present, must not specify other operations`,
      "webhooks[0].rules[0].apiVersions: Required value",
      `webhooks[0].rules[0].resources[1]: Invalid value: "a/b": if 'a/*' is present, must not specify a/b`,
      'webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", "NoneOnDryRun"',
      "webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds",
      "webhooks[0].clientConfig: Required value: exactly one of url or service is required",
    ]);
  });

  it("keep what the stored one was allowed", () => {
    const old = { webhooks: [{ ...webhook, sideEffects: "Some", admissionReviewVersions: ["v2"] }] };
    expect(check(validateWebhooks, old)).toHaveLength(2);
    expect(check(validateWebhooks, old, old)).toEqual([]);
  });
});

describe("admission policies", () => {
  const matchConstraints = { matchPolicy: "Equivalent", resourceRules: webhook.rules };
  const spec = { failurePolicy: "Fail", matchConstraints };

  it("name what they match and what they do", () => {
    expect(check(validateValidatingPolicy, { spec: { ...spec, validations: [{ expression: "true" }] } })).toEqual([]);
    expect(check(validateValidatingPolicy, { spec: { failurePolicy: "Fail", validations: [{ message: "a\nb", reason: "No" }] } })).toEqual([
      "spec.matchConstraints: Required value",
      "spec.validations[0].expression: Required value: expression is not specified",
      'spec.validations[0].message: Invalid value: "a\\nb": must not contain line breaks',
      'spec.validations[0].reason: Unsupported value: "No": supported values: "Forbidden", "Invalid", "RequestEntityTooLarge"',
    ]);
    const mutation = { patchType: "JSONPatch", applyConfiguration: { expression: "Object{}" } };
    expect(check(validateMutatingPolicy, { spec: { ...spec, reinvocationPolicy: "Never", mutations: [mutation] } })).toEqual([
      "spec.mutations[0].jsonPatch: Required value: must be specified when patchType is JSONPatch",
      'spec.mutations[0].applyConfiguration: Invalid value: "{applyConfiguration}": must not be specified when patchType is JSONPatch',
    ]);
  });

  it("are bound with an action", () => {
    expect(check(validateValidatingBinding, { spec: { policyName: "p", paramRef: {}, validationActions: ["Deny", "Deny"] } })).toEqual([
      "spec.paramRef: Required value: one of name or selector must be specified",
      "spec.paramRef.parameterNotFoundAction: Required value",
      'spec.validationActions[1]: Duplicate value: "Deny"',
    ]);
  });
});
