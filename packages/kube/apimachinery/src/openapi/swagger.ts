// OpenAPI v2 ("swagger"): the same endpoints and types as the v3 documents, all in one and in the older form.
//
// kubectl up to 1.28 reads nothing else, and every kubectl checks a `kind: List` and kinds that discovery lacks against it. Its validator
// follows a type strictly, so a definition must never be narrower than what the server takes:
// W1. A value of several JSON types is a string: to that validator any scalar is one.
// W2. What cannot be said (nullable, unknown fields that are kept) leaves the value without a type, which allows anything.
// Source: k8s.io/kube-openapi pkg/util/proto (what clients understand), k8s.io/apiextensions-apiserver pkg/controller/openapi/v2.
import { createHash } from "@lenj/base/hash";
import type { PathItem } from "./paths.js";
import type { OpenAPISchema } from "./schemas.js";

type Tree = Readonly<Record<string, unknown>>;

export interface SwaggerDocument extends Record<string, unknown> {
  readonly swagger: "2.0";
  readonly paths: Readonly<Record<string, unknown>>;
  readonly definitions: Readonly<Record<string, OpenAPISchema>>;
}

/** The members of the document before `paths` and `definitions`. */
export const swaggerHead = { swagger: "2.0", info: { title: "Kubernetes", version: "unversioned" } } as const;

/** The members after them. */
export function swaggerTail(parameters: ReadonlyMap<string, Tree>): Tree {
  return {
    parameters: Object.fromEntries(parameters),
    security: [{ BearerToken: [] }],
    securityDefinitions: {
      BearerToken: { description: "Bearer Token authentication", in: "header", name: "authorization", type: "apiKey" },
    },
  };
}

/** A whole kind that keeps unknown fields is any object: with the fields that are known, clients would refuse the others. */
export function component(schema: OpenAPISchema): OpenAPISchema {
  const kinds = schema["x-kubernetes-group-version-kind"];
  if (kinds === undefined || schema["x-kubernetes-preserve-unknown-fields"] !== true) return definition(schema);
  const selectable = schema["x-kubernetes-selectable-fields"];
  return {
    type: "object",
    "x-kubernetes-group-version-kind": kinds,
    ...(selectable !== undefined && { "x-kubernetes-selectable-fields": selectable }),
  };
}

/** A schema of v3 in the terms of v2. */
export function definition(schema: OpenAPISchema): OpenAPISchema {
  const { allOf, oneOf, anyOf: _anyOf, not: _not, nullable, default: _default, ...rest } = schema;
  const wrapped = Array.isArray(allOf) && allOf.length === 1 ? (allOf[0] as Tree)["$ref"] : undefined;
  const reference = rest["$ref"] ?? wrapped;
  if (typeof reference === "string") return { ...rest, $ref: renamed(reference) };
  const keepsUnknown = rest["x-kubernetes-preserve-unknown-fields"] === true;
  if (nullable === true || keepsUnknown || rest["x-kubernetes-int-or-string"] === true) {
    const { type: _type, properties: _properties, items: _items, required: _required, ...untyped } = rest;
    return withoutInnerSchemas(untyped);
  }
  if (Array.isArray(oneOf) && rest["type"] === undefined) return { ...rest, type: "string" };
  const { properties, items, additionalProperties, ...plain } = rest;
  if (plain["type"] === "array" && items === undefined) delete plain["type"];
  return {
    ...plain,
    ...(isTree(properties) && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, value]) => [name, definition(value as Tree)])),
    }),
    ...(isTree(items) && { items: definition(items) }),
    ...(isTree(additionalProperties) && { additionalProperties: definition(additionalProperties) }),
  };
}

function withoutInnerSchemas({ additionalProperties: _values, ...rest }: OpenAPISchema): OpenAPISchema {
  return rest;
}

/** A path item of v3 in the terms of v2. Adds the parameters that it refers to to `shared`. */
export function pathItem(item: PathItem, shared: SharedParameters): Tree {
  const { parameters, ...operations } = item;
  return {
    ...Object.fromEntries(Object.entries(operations).map(([method, value]) => [method, operation(value as Tree, shared)])),
    ...(Array.isArray(parameters) && { parameters: parameters.map((parameter) => refer(parameter as Tree, shared)) }),
  };
}

function operation(source: Tree, shared: SharedParameters): Tree {
  const { parameters, requestBody, responses, ...rest } = source;
  const body = requestBody as
    | { readonly content: Readonly<Record<string, { readonly schema: OpenAPISchema }>>; readonly required?: true }
    | undefined;
  const bodySchema = Object.values(body?.content ?? {})[0]?.schema;
  const answers = Object.entries(responses as Readonly<Record<string, { readonly description: string; readonly content?: Tree }>>);
  const produces = Object.keys(answers.find(([, { content }]) => content !== undefined)?.[1].content ?? {});
  const own = [
    ...(bodySchema === undefined
      ? []
      : [{ name: "body", in: "body", ...(body?.required && { required: true }), schema: definition(bodySchema) }]),
    ...((parameters ?? []) as Tree[]).map((parameter) => refer(parameter, shared)),
  ];
  return {
    ...rest,
    consumes: body === undefined ? ["*/*"] : Object.keys(body.content),
    ...(produces.length > 0 && { produces }),
    ...(own.length > 0 && { parameters: own }),
    responses: Object.fromEntries(
      answers.map(([status, { description, content }]) => {
        const schema = (Object.values(content ?? {})[0] as { schema?: OpenAPISchema } | undefined)?.schema;
        return [status, { description, ...(schema !== undefined && { schema: definition(schema) }) }];
      }),
    ),
    schemes: ["https"],
  };
}

/** Parameters that endpoints have in common stand in the document once, by name. */
export type SharedParameters = Map<string, Tree>;

const namedParameters = new WeakMap<Tree, readonly [name: string, flat: Tree]>();

/** The name depends only on the parameter, as upstream's does, so a path item stays valid while others come and go. */
function refer(parameter: Tree, shared: SharedParameters): Tree {
  let named = namedParameters.get(parameter);
  if (named === undefined) {
    const { schema, ...rest } = parameter;
    const flat = { ...rest, ...(schema as Tree) };
    named = [`${String(parameter["name"])}-${createHash("sha256").update(JSON.stringify(flat)).digest("base64url").slice(0, 8)}`, flat];
    namedParameters.set(parameter, named);
  }
  shared.set(...named);
  return { $ref: `#/parameters/${named[0]}` };
}

function renamed(reference: string): string {
  return reference.replace("#/components/schemas/", "#/definitions/");
}

function isTree(value: unknown): value is Tree {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
