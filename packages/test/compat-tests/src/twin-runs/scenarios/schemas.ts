// The schemas of CRDs: which a server accepts, and which values they accept.
import { type Fields, get, type Operation, patch, post, type Request, remove, withQuery } from "../scenario.js";
import { definitions } from "./custom-resources.js";
import type { Family } from "./dice.js";

const [text, integer] = [{ type: "string" }, { type: "integer" }];
const object = (properties: Fields, rest: Fields = {}): Fields => ({ type: "object", properties, ...rest });
const list = (items: Fields, rest: Fields = {}): Fields => ({ type: "array", items, ...rest });
const rule = (rule: string, rest: Fields = {}): Fields => ({ "x-kubernetes-validations": [{ rule, ...rest }] });
const open = { "x-kubernetes-preserve-unknown-fields": true };
const keyed = { "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["a"] };
const pair = { a: integer, b: integer };
const formats = "date-time date duration byte uuid ipv4 ipv6 cidr hostname email uri mac k8s-short-name k8s-long-name unknown".split(" ");

/** Valid schemas, with values that are near their limits. */
const validSchemas: readonly (readonly [schema: Fields, ...values: unknown[]])[] = [
  [{ ...integer, minimum: 1, maximum: 10, exclusiveMaximum: true, multipleOf: 2 }, 0, 2, 3, 10, 2.5, "2"],
  [{ ...integer, format: "int32" }, 2 ** 31, -1, 1e21],
  [{ type: "number", multipleOf: 0.1, maximum: 1.5 }, 0.3, 0.35, 2, 1],
  [{ ...text, minLength: 2, maxLength: 3, pattern: "^[a-zé]+$" }, "a", "ééé", "abcd", "AB"],
  [{ ...text, enum: ["a", "b"], default: "a" }, "b", "c", ""],
  [{ ...text, nullable: true, default: "a" }, "b"],
  ...formats.map(
    (format) =>
      [{ ...text, format }, "a", "1h", "2020-01-01", "2020-01-01T00:00:00Z", "010.0.0.1", "::1", "a.b/8", "a@b.c", "YQ==", "A_"] as const,
  ),
  [{ "x-kubernetes-int-or-string": true }, 1, "1%", 1.5, true],
  [{ "x-kubernetes-int-or-string": true, ...rule("type(self) == int ? self < 5 : self.endsWith('%')") }, 1, 7, "1%", "a"],
  [open, 1, { a: { b: null } }, [null]],
  [list(integer, { minItems: 1, maxItems: 2 }), [1], [1, 2, 3], [null], ["a"]],
  [list(text, { "x-kubernetes-list-type": "set" }), ["a", "b"], ["a", "a"], ["b", "a", "b", "b"]],
  [list(object(pair, { required: ["a"] }), keyed), [{ a: 1 }, { a: 1, b: 2 }], [{ b: 1 }], [{ a: 1, c: 1 }]],
  [
    list(object(pair, { required: ["a"], ...rule("self.b >= oldSelf.b") }), { ...keyed, maxItems: 5 }),
    [{ a: 1, b: 2 }],
    [{ a: 1, b: 1 }],
    [{ a: 1 }],
  ],
  [object({ a: { ...integer, default: 1 }, b: integer }, { default: {} }), { a: null }, { b: 1, c: 1 }],
  [object(pair, { oneOf: [{ required: ["a"] }, { required: ["b"] }] }), { a: 1 }, { a: 1, b: 1 }],
  [object(pair, { anyOf: [{ required: ["a"] }, { required: ["b"] }], not: { required: ["a", "b"] } }), { a: 1 }, { a: 1, b: 1 }],
  [{ ...integer, allOf: [{ minimum: 1 }, { maximum: 2 }] }, 0, 1, 3],
  [
    { type: "object", additionalProperties: integer, maxProperties: 1, minProperties: 1 },
    { a: 1 },
    { "a.b": "x" },
    { a: 1, b: 2 },
    { a: null },
  ],
  [object(pair, rule("self.a < self.b", { fieldPath: ".a", reason: "FieldValueForbidden" })), { a: 1, b: 2 }, { a: 2, b: 1 }, { a: 1 }],
  [object(pair, rule("self.a < 2", { messageExpression: "'b is %d'.format([self.b])", message: "plain" })), { a: 2, b: 1 }, { a: 2 }],
  [object({ "a-b": integer, namespace: integer }, rule("self.a__dash__b == self.namespace")), { "a-b": 1, namespace: 2 }],
  [{ ...integer, maximum: 5, ...rule("self > oldSelf", { reason: "FieldValueRequired" }) }, 1, 2, 9],
  [{ ...integer, ...rule("oldSelf.orValue(2) == self", { optionalOldSelf: true, reason: "FieldValueDuplicate" }) }, 1, 2],
  [{ ...text, format: "duration", ...rule("self < duration('1h')") }, "1m", "2h", "1d", "x"],
  [{ ...text, format: "date-time", ...rule("self.getFullYear() > 2020") }, "2020-01-01T00:00:00Z", "2021-01-01T00:00:00+01:00"],
  [list(integer, { maxItems: 3, ...rule("self.all(x, x > 0)") }), [1], [0], [0, 0, 0, 0]],
  [
    { type: "object", "x-kubernetes-embedded-resource": true, ...open },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "a", unknown: 1 } },
    { kind: "Pod" },
    { apiVersion: "a/b/c", kind: "Pod" },
    { apiVersion: "v1", kind: "Pod", metadata: { name: "a/b" } },
    { apiVersion: "v1", kind: "Pod", metadata: { labels: 1 } },
  ],
];

/** Each is merged into a valid schema. Most make it invalid. */
const additions: readonly Fields[] = [
  ...[
    { type: undefined },
    { type: "null" },
    { type: "array" },
    { default: "x" },
    { default: {} },
    { nullable: true },
    { uniqueItems: true },
  ],
  ...[{ pattern: "(" }, { pattern: "(?=a)" }, { $ref: "#/a" }, { additionalProperties: false }, { additionalProperties: true }, open],
  ...[{ anyOf: [text] }, { oneOf: [{ default: 1 }] }, { not: { properties: { z: {} } } }, { format: "int64" }, { items: [text] }, keyed],
  ...["set", "atomic", "other"].map((type) => ({ "x-kubernetes-list-type": type })),
  ...[{ "x-kubernetes-map-type": "atomic" }, { "x-kubernetes-embedded-resource": true }, { "x-kubernetes-int-or-string": true }],
  ...["self", "self.z == 1", "self == oldSelf", "self.all(x, self.all(y, x == y))", "self.contains('a')", " "].map((text) => rule(text)),
  ...[{ message: "a\nb" }, { messageExpression: "1" }, { messageExpression: "'a' + string(self)" }].map((rest) => rule("true", rest)),
  ...[{ fieldPath: ".z" }, { fieldPath: "['a']" }, { reason: "Other" }, { optionalOldSelf: true }].map((rest) => rule("true", rest)),
];

const group = "$ns.example.net";
const versionsOf = (fields: Fields): Fields[] => [
  { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: object({ spec: object(fields) }) } },
];
const define = (fields: Fields): Request =>
  post(definitions, {
    metadata: { name: `things.${group}` },
    spec: { group, scope: "Namespaced", names: { kind: "Thing", plural: "things" }, versions: versionsOf(fields) },
  });

export const schemaChecks: Family = {
  mode: "api",
  weight: 0.5,
  generate(dice) {
    const check = (): Request => withQuery(define({ f: { ...dice.pick(...validSchemas)[0], ...dice.pick(...additions) } }), "dryRun=All");
    return { setup: [], operations: dice.moves(8, check) };
  },
};

export const schemaValues: Family = {
  mode: "api",
  weight: 0.3,
  generate(dice) {
    const fields = Array.from({ length: 6 }, () => dice.pick(...validSchemas));
    const things = `/apis/${group}/v1/namespaces/$ns/things`;
    const thing = { apiVersion: `${group}/v1`, kind: "Thing", metadata: { name: "a" }, spec: {} };
    const write = (): Operation => {
      const index = dice.below(fields.length);
      const [, ...values] = fields[index] ?? [];
      const spec = { [`f${index}`]: dice.chance(0.8) ? dice.pick(...values) : dice.pick<unknown>(null, {}, [], 1, "a") };
      const metadata = { name: "b", ...dice.some({ resourceVersion: dice.pick("0", "1", "x") }, 0.1) };
      return dice.pick(
        patch(`${things}/a`, { spec }),
        patch(`${things}/a?fieldManager=one&force=true`, { ...thing, spec }, "apply"),
        post(`${things}?${dice.pick("dryRun=All", "fieldValidation=Strict")}`, { ...thing, metadata, spec }),
      );
    };
    const setup = [define(Object.fromEntries(fields.map(([schema], index) => [`f${index}`, schema])))];
    const end = [get(`${things}/a`), remove(`${definitions}/things.${group}`)];
    return { setup, operations: [{ waitMs: 6_000 }, post(things, thing), ...dice.moves(20, write), ...end] };
  },
};
