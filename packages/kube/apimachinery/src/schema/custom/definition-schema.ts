// Whether a definition may have a schema: keywords, shape, defaults, and rules with their costs.
//
// D1. Rules are compiled only when the schema itself is right: their mistakes would be its echo.
// Source: k8s.io/apiextensions-apiserver pkg/apis/apiextensions/validation.

import type { Steps } from "@lenj/base";
import { escapeName } from "@lenj/cel";
import { type FieldError, forbidden, invalid } from "../../field/field-error.js";
import type { FieldPath } from "../../field/path.js";
import { celTypeOf } from "./cel-types.js";
import { checkDefaults } from "./definition-defaults.js";
import { checkNodeKeywords, type KeywordContext } from "./definition-keywords.js";
import { checkNodeRules, checkTotalCost, type RuleContext, type RuleCost } from "./definition-rules.js";
import { formatCheck } from "./formats.js";
import { validateStructuralInSteps } from "./invariants.js";
import { additionalOf, itemsOf, type JSONSchemaProps, metaFields } from "./props.js";

export interface DefinitionSchemaOptions {
  /** Status is validated apart, so little may be said of the whole object. */
  readonly hasStatus: boolean;
  /** Expressions that were accepted before are not refused for their cost. */
  readonly isUnchanged?: boolean;
}

const rootFields: ReadonlySet<string> = new Set([
  ...["description", "type", "format", "title", "maximum", "exclusiveMaximum", "minimum", "exclusiveMinimum", "maxLength", "minLength"],
  ...["pattern", "maxItems", "minItems", "uniqueItems", "multipleOf", "required", "items", "properties", "externalDocs", "example"],
  ...["x-kubernetes-preserve-unknown-fields", "x-kubernetes-validations"],
]);

const rootNames =
  "Description Type Format Title Maximum ExclusiveMaximum Minimum ExclusiveMinimum MaxLength MinLength Pattern MaxItems MinItems UniqueItems MultipleOf Required Items Properties ExternalDocs Example XPreserveUnknownFields XValidations";

/** `path` is that of the schema: `spec.versions[0].schema.openAPIV3Schema`. */
export function* validateDefinitionSchemaInSteps(
  props: JSONSchemaProps,
  path: FieldPath,
  options: DefinitionSchemaOptions,
): Steps<FieldError[]> {
  yield;
  const errors: FieldError[] = options.hasStatus ? checkRoot(props, path) : [];
  if (props.nullable === true) errors.push(forbidden(path.child("nullable"), "nullable cannot be true at the root"));
  if (someSchema(props, ({ $schema }) => Boolean($schema))) errors.push(invalid(path, "", "OpenAPIV3Schema 'schema' is not supported"));
  yield;
  const shape = hasOnlyKnownForms(props) ? yield* validateStructuralInSteps(props, path) : [];
  if (shape.length === 0) shape.push(...(yield* checkDefaults(props, path)));
  errors.push(...shape);
  // Most schemas have thousands of nodes and no rule.
  const type = shape.length === 0 && hasRules(props) ? celTypeOf(props, "selfType", true) : undefined;
  const costs: RuleCost[] = [];
  const walk = new SchemaWalk(costs, options.isUnchanged === true);
  const found = yield* walk.visit(props, path, { keywords: { isRoot: true }, rules: type && { type, cardinality: 1 } });
  return [...errors, ...found.schema, ...found.rules, ...checkTotalCost(costs, path)];
}

const numberFormats: Readonly<Record<string, readonly string[]>> = { integer: ["int32", "int64"], number: ["float", "double"] };

/** The formats, anywhere in the schema, that no value is checked against. `newer` are those that the release does not know yet. */
export function unrecognizedFormats(props: JSONSchemaProps, newer: readonly string[] = []): string[] {
  const { format, type } = props;
  const below = schemasIn(props).flatMap((one) => unrecognizedFormats(one, newer));
  if (!format) return below;
  const isKnown =
    !type || type === "string"
      ? formatCheck(format) !== undefined
      : Object.hasOwn(numberFormats, type) && numberFormats[type]?.includes(format);
  return isKnown && !newer.includes(format) ? below : [format, ...below];
}

function checkRoot(props: JSONSchemaProps, path: FieldPath): FieldError[] {
  for (const [name, value] of Object.entries(props)) {
    if (value === undefined || value === false || value === "" || (Array.isArray(value) && value.length === 0)) continue;
    if (name === "type" && value !== "object") {
      const why = 'only "object" is allowed as the type at the root of the schema if the status subresource is enabled';
      return [invalid(path.child("type"), value, why)];
    }
    if (!rootFields.has(name))
      return [
        invalid(path, props, `only [${rootNames}] fields are allowed at the root of the schema if the status subresource is enabled`),
      ];
  }
  return [];
}

/** Forms that the keyword checks refuse make no sense to the checks of the shape. */
function hasOnlyKnownForms(props: JSONSchemaProps): boolean {
  if (Array.isArray(props.items) || props.$ref !== undefined || props.patternProperties !== undefined) return false;
  return schemasIn(props).every(hasOnlyKnownForms);
}

const hasRules = (props: JSONSchemaProps): boolean => someSchema(props, (node) => (node["x-kubernetes-validations"]?.length ?? 0) > 0);

function someSchema(props: JSONSchemaProps, test: (props: JSONSchemaProps) => boolean): boolean {
  return test(props) || schemasIn(props).some((child) => someSchema(child, test));
}

function schemasIn(props: JSONSchemaProps): JSONSchemaProps[] {
  const { properties = {}, allOf = [], anyOf = [], oneOf = [] } = props;
  const own = [itemsOf(props), additionalOf(props), props.not].filter((child) => child !== undefined);
  return [...own, ...Object.values(properties), ...allOf, ...anyOf, ...oneOf];
}

interface Findings {
  readonly schema: FieldError[];
  readonly rules: FieldError[];
}

interface Context {
  readonly keywords: KeywordContext;
  readonly rules: RuleContext | undefined;
}

class SchemaWalk {
  constructor(
    private readonly costs: RuleCost[],
    private readonly isUnchanged: boolean,
  ) {}

  *visit(props: JSONSchemaProps | undefined, path: FieldPath, context: Context): Steps<Findings> {
    const found: Findings = { schema: [], rules: [] };
    if (props === undefined) return found;
    if (props.properties !== undefined || props["x-kubernetes-validations"] !== undefined) yield;
    found.schema.push(...checkNodeKeywords(props, path, context.keywords));
    for (const [child, at, below] of childrenOf(props, path, context)) {
      const { schema, rules } = yield* this.visit(child, at, below);
      found.schema.push(...schema);
      found.rules.push(...rules);
    }
    if (found.schema.length === 0 && context.rules !== undefined)
      found.rules.push(...checkNodeRules(props, path, { ...context.rules, costs: this.costs, isUnchanged: this.isUnchanged }));
    return found;
  }
}

type Child = readonly [JSONSchemaProps, FieldPath, Context];

const typeOf = (props: JSONSchemaProps, name = "selfType"): RuleContext["type"] =>
  celTypeOf(props, name, props["x-kubernetes-embedded-resource"] === true);

function childrenOf(props: JSONSchemaProps, path: FieldPath, { keywords, rules }: Context): Child[] {
  const isObject = keywords.isRoot === true || props["x-kubernetes-embedded-resource"] === true;
  const below: KeywordContext = { ...keywords, isRoot: false };
  const children: Child[] = [];
  const ruled = (type: RuleContext["type"] | undefined, count: number | undefined): RuleContext | undefined =>
    rules && {
      ...rules,
      type,
      cardinality: count === undefined || rules.cardinality === undefined ? undefined : rules.cardinality * count,
    };
  const additional = additionalOf(props);
  if (additional !== undefined) {
    const noDefaults = keywords.isInsideMeta === true ? "inside additionalProperties applying to object metadata" : keywords.noDefaults;
    const context = {
      keywords: { ...below, ...(noDefaults !== undefined && { noDefaults }) },
      rules: ruled(rules && (rules.type?.params[1] ?? typeOf(additional)), props.maxProperties),
    };
    children.push([additional, path.child("additionalProperties"), context]);
  }
  for (const [name, child] of Object.entries(props.properties ?? {})) {
    const isMeta = isObject && metaFields.has(name);
    const noDefaults = isMeta && keywords.isRoot === true ? `in top-level ${name}` : keywords.noDefaults;
    const own = { ...below, ...(isMeta && { isInsideMeta: true }), ...(noDefaults !== undefined && { noDefaults }) };
    const type = rules && (rules.type?.fields?.get(escapeName(name) ?? "") ?? typeOf(child, name));
    children.push([child, path.child("properties").key(name), { keywords: own, rules: ruled(type, 1) }]);
  }
  const plain: Context = { keywords: below, rules: undefined };
  if (props.not !== undefined) children.push([props.not, path.child("not"), plain]);
  for (const junctor of ["allOf", "oneOf", "anyOf"] as const)
    props[junctor]?.forEach((branch, i) => void children.push([branch, path.child(junctor).index(i), plain]));
  const items = itemsOf(props);
  if (items !== undefined) {
    // Only elements of list maps can be found again in the old object.
    const lost = props["x-kubernetes-list-type"] === "map" ? rules?.uncorrelatedAt : (rules?.uncorrelatedAt ?? path);
    const context = ruled(rules && (rules.type?.params[0] ?? typeOf(items)), props.maxItems);
    children.push([
      items,
      path.child("items"),
      { keywords: below, rules: context && { ...context, ...(lost && { uncorrelatedAt: lost }) } },
    ]);
  }
  return children;
}
