import { cloneJSON, formatFieldError } from "@lenj/apimachinery";
import type { apiextensionsv1 } from "@lenj/proto/k8s";
import { customResourceDefinition } from "./index.js";
import { validateDefinition } from "./validation.js";

type Definition = apiextensionsv1.CustomResourceDefinition;

const widget: Definition = {
  metadata: { name: "widgets.shop.example.com" },
  spec: {
    group: "shop.example.com",
    scope: "Namespaced",
    names: { plural: "widgets", singular: "widget", kind: "Widget", listKind: "WidgetList" },
    versions: [{ name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } }],
    conversion: { strategy: "None" },
  },
  status: { storedVersions: ["v1"] },
};

function errorsOf(change: (definition: Definition) => void): string[] {
  const definition = cloneJSON(widget) as Definition;
  change(definition);
  return validateDefinition(definition).map(formatFieldError);
}

const specSchema = (definition: Definition, spec: apiextensionsv1.JSONSchemaProps): void => {
  (definition.spec.versions[0] as apiextensionsv1.CustomResourceDefinitionVersion).schema = {
    openAPIV3Schema: { type: "object", properties: { spec } },
  };
};

const at = "spec.validation.openAPIV3Schema.properties[spec]";

describe("validateDefinition()", () => {
  it("accepts a plain definition", () => {
    expect(errorsOf(() => undefined)).toEqual([]);
  });

  it("restricts the root of a shared schema if any version has the status subresource", () => {
    const schema = { openAPIV3Schema: { type: "object", minProperties: 1 } };
    const versions = [
      { name: "v1", served: true, storage: true, schema },
      { name: "v2", served: true, storage: false, schema, subresources: { status: {} } },
    ];
    expect(errorsOf(({ spec }) => Object.assign(spec, { versions }))).toEqual([
      expect.stringContaining("if the status subresource is enabled"),
    ]);
  });

  it("lets a field whose name begins with metadata be selectable", () => {
    const schema = { openAPIV3Schema: { type: "object", properties: { metadataURL: { type: "string" } } } };
    expect(
      errorsOf(({ spec }) => Object.assign(spec.versions[0] as object, { schema, selectableFields: [{ jsonPath: ".metadataURL" }] })),
    ).toEqual([]);
  });

  it.each<[string, (definition: Definition) => void, string]>([
    [
      "a name of another resource",
      ({ spec }) => (spec.names.plural = "gadgets"),
      'metadata.name: Invalid value: "widgets.shop.example.com": must be spec.names.plural+"."+spec.group',
    ],
    [
      "a group without a dot",
      (definition) => Object.assign(definition, { metadata: { name: "widgets.shop" }, spec: { ...definition.spec, group: "shop" } }),
      'spec.group: Invalid value: "shop": should be a domain with at least one dot',
    ],
    ["a version without schema", ({ spec }) => delete spec.versions[0]?.schema, "spec.versions[0].schema.openAPIV3Schema: Required value"],
    [
      "a field without type",
      (definition) => specSchema(definition, {}),
      `${at}.type: Required value: must not be empty for specified object fields`,
    ],
    [
      "a default that is not valid",
      (definition) => specSchema(definition, { type: "integer", default: "x" }),
      `${at}.default: Invalid value: "string":  in body must be of type integer: "string"`,
    ],
    [
      "a default that gives an embedded resource an invalid kind",
      (definition) =>
        specSchema(definition, {
          type: "object",
          "x-kubernetes-embedded-resource": true,
          properties: { kind: { type: "string", default: "%" } },
        }),
      `${at}.properties[kind].default: Invalid value: "%": must result in valid metadata: kind: Invalid value: "%"`,
    ],
    [
      "a default that its transition rule would not let an update keep",
      (definition) => specSchema(definition, { type: "integer", default: 1, "x-kubernetes-validations": [{ rule: "self > oldSelf" }] }),
      `${at}.default: Invalid value: 1: failed rule: self > oldSelf`,
    ],
    [
      "a rule that does not compile",
      (definition) => specSchema(definition, { type: "object", "x-kubernetes-validations": [{ rule: "self.a" }] }),
      "undefined field 'a'",
    ],
    [
      "a rule that can cost too much",
      (definition) =>
        specSchema(definition, {
          type: "array",
          items: { type: "string" },
          "x-kubernetes-validations": [{ rule: "self.all(a, self.all(b, a == b))" }],
        }),
      "estimated rule cost exceeds budget by factor of more than 100x",
    ],
    [
      "a transition rule about elements that cannot be found again",
      (definition) =>
        specSchema(definition, {
          type: "array",
          maxItems: 5,
          items: { type: "integer", "x-kubernetes-validations": [{ rule: "self >= oldSelf" }] },
        }),
      `oldSelf cannot be used on the uncorrelatable portion of the schema within ${at}`,
    ],
    [
      "a webhook without address",
      ({ spec }) => (spec.conversion = { strategy: "Webhook", webhook: { conversionReviewVersions: ["v1"] } }),
      "spec.conversion.webhookClientConfig: Required value: required when strategy is set to Webhook",
    ],
    [
      "a protected group",
      (definition) =>
        Object.assign(definition, { metadata: { name: "widgets.x.k8s.io" }, spec: { ...definition.spec, group: "x.k8s.io" } }),
      'metadata.annotations[api-approved.kubernetes.io]: Required value: protected groups must have approval annotation "api-approved.kubernetes.io"',
    ],
  ])("names %s", (_name, change, text) => {
    expect(errorsOf(change)[0]).toContain(text);
  });

  it("keeps what objects in the store depend on", () => {
    const old = cloneJSON(widget) as Definition;
    old.status = { storedVersions: ["v1"], conditions: [{ type: "Established", status: "True" }] };
    const changed = cloneJSON(old) as Definition;
    changed.spec.scope = "Cluster";
    expect(validateDefinition(changed, old).map(formatFieldError)).toEqual(['spec.scope: Invalid value: "Cluster": field is immutable']);
  });
});

describe("CustomResourceDefinition", () => {
  it("notes every version that objects were stored in", () => {
    const changed = cloneJSON(widget) as Definition;
    changed.spec.versions = [
      { name: "v2", served: true, storage: true },
      { ...(widget.spec.versions[0] as object), name: "v1", served: true, storage: false },
    ];
    customResourceDefinition.strategy.prepareForUpdate?.(changed, widget, {} as never);
    expect(changed.status?.storedVersions).toEqual(["v1", "v2"]);
  });
});
