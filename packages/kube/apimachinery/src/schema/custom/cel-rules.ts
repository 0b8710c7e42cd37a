// x-kubernetes-validations: rules about values that the schema's author wrote as expressions.
//
// Owns:  the compiled rules of a schema and how their results become field errors.
// R1. A rule about `oldSelf` runs only where there is an old value to compare with, unless it says that it can do without.
// R2. What did not change is not held against the client (ratcheting): it gets a warning.
// R3. All rules of an object share one budget; when it is used up, that is the last error.
// Source: k8s.io/apiextensions-apiserver pkg/apiserver/schema/cel/{compilation,validation}.go.

import { attempt, floatTextOf, quote, trimSpace } from "@lenj/base";
import {
  CelCompileError,
  CelCostError,
  CelError,
  CelOverloadError,
  CelProgramError,
  type CelType,
  callCostMax,
  compile,
  escapeName,
  OptionalValue,
  optionalType,
  type Program,
  toValue,
  type Value,
} from "@lenj/cel";
import { createEnvironment, forNewExpressions } from "../../cel/environment.js";
import { duplicate, type FieldError, forbidden, formatFieldError, invalid, required } from "../../field/field-error.js";
import { isJSONObject } from "../../meta/json.js";
import { celTypeOf } from "./cel-types.js";
import { type Correlated, findByKeys } from "./correlated.js";
import { findField } from "./field-path.js";
import { noPath } from "./outcome.js";
import { additionalOf, itemsOf, type JSONSchemaProps, type ValidationRule } from "./props.js";

/** For all rules of one object: about a second upstream. */
export const objectCostMax = 10_000_000;
const messageBytesMax = 5 * 1024;

export interface CompiledRule {
  readonly rule: ValidationRule;
  readonly program?: Program;
  readonly error?: string;
  readonly message?: Program;
  readonly messageError?: string;
}

/** Compiles what stands at one place of a schema; `type` is that of the values there. */
export function compileRules(props: JSONSchemaProps, type: CelType, isNew = false): CompiledRule[] {
  const environments = [type, optionalType(type)].map((old) => createEnvironment({ variables: { self: type, oldSelf: old } }));
  return (props["x-kubernetes-validations"] ?? [])
    .filter(({ rule = "" }) => rule.trim() !== "")
    .map((rule) => {
      const environment = environments[rule.optionalOldSelf === true ? 1 : 0] as (typeof environments)[0];
      const build = (source: string, result: string, wrongType: string): { program?: Program; error?: string } => {
        const subject = result === "string" ? "messageExpression " : "";
        try {
          const program = compile(source, isNew ? forNewExpressions(environment) : environment);
          return program.type.kind === result ? { program } : { error: wrongType };
        } catch (error) {
          if (error instanceof CelProgramError) return { error: `${subject || "program "}instantiation failed: ${error.message}` };
          if (error instanceof CelCompileError) return { error: `${subject}compilation failed: ${error.message}` };
          throw error;
        }
      };
      const { program, error } = build(rule.rule ?? "", "bool", "cel expression must evaluate to a bool");
      if (program === undefined) return { rule, error: error ?? "" };
      if (!rule.messageExpression) return { rule, program };
      const message = build(rule.messageExpression, "string", "messageExpression must evaluate to a string");
      return { rule, program, ...(message.program && { message: message.program }), ...(message.error && { messageError: message.error }) };
    });
}

export interface RuleNode {
  readonly props: JSONSchemaProps;
  readonly type: CelType;
  /** Undefined: there are rules, but the values have no type, such as the `items` of an object. */
  readonly rules: readonly CompiledRule[] | undefined;
  readonly items: RuleNode | undefined;
  readonly properties: ReadonlyMap<string, RuleNode>;
  readonly additional: RuleNode | undefined;
}

export function hasRules(props: JSONSchemaProps | undefined): boolean {
  if (props === undefined) return false;
  if ((props["x-kubernetes-validations"] ?? []).length > 0) return true;
  return hasRules(itemsOf(props)) || hasRules(additionalOf(props)) || Object.values(props.properties ?? {}).some(hasRules);
}

/** Undefined when there is no rule at or below `props`. */
export function compileRuleTree(props: JSONSchemaProps, type = celTypeOf(props, "selfType", true)): RuleNode | undefined {
  if (type === undefined || !hasRules(props)) return undefined;
  const items = itemsOf(props);
  const additional = additionalOf(props);
  const properties = Object.entries(props.properties ?? {}).flatMap(([name, child]): [string, RuleNode][] => {
    const escaped = escapeName(name);
    const declared =
      escaped === undefined ? celTypeOf(child, name, child["x-kubernetes-embedded-resource"] === true) : type.fields?.get(escaped);
    const node = declared && compileRuleTree(child, declared);
    return node === undefined ? [] : [[name, node]];
  });
  const below = (child: JSONSchemaProps, childType: CelType | undefined): RuleNode | undefined => {
    if (childType !== undefined) return compileRuleTree(child, childType);
    if (!child["x-kubernetes-validations"]?.length) return undefined;
    return { props: child, type, rules: undefined, items: undefined, properties: new Map(), additional: undefined };
  };
  return {
    props,
    type,
    rules: compileRules(props, type),
    items: items && below(items, type.params[0]),
    properties: new Map(properties),
    additional: additional && below(additional, type.params[1]),
  };
}

export interface RuleFindings {
  readonly errors: FieldError[];
  readonly warnings: string[];
}

/** `old` is absent for new objects. With `tracked`, what is unchanged gets warnings only. */
export function runRules(root: RuleNode, value: unknown, start: Partial<Pick<Place, "old" | "path" | "tracked">> = {}): RuleFindings {
  const run = new RuleRun();
  run.visit(root, { value, old: undefined, path: "", tracked: undefined, parent: undefined, ...start });
  return run;
}

interface Place {
  readonly value: unknown;
  /** The value is a number that was written as a float. */
  readonly isFloat?: boolean;
  readonly old: unknown;
  readonly path: string;
  readonly tracked: Correlated | undefined;
  /** The nearest one above that has an old state. */
  readonly parent: Correlated | undefined;
}

class RuleRun implements RuleFindings {
  readonly errors: FieldError[] = [];
  readonly warnings: string[] = [];
  #budget = objectCostMax;

  /** False when the rules that are left must not run. */
  visit(node: RuleNode | undefined, place: Place): boolean {
    const { value, old, path, tracked } = place;
    if (node === undefined || value === null || value === undefined) return true;
    if (!this.#check(node, place)) return false;
    const parent = tracked ?? place.parent;
    if (Array.isArray(value)) {
      const before = Array.isArray(old) ? old : [];
      return value.every((item, i) =>
        this.visit(node.items, {
          value: item,
          old: findByKeys(node.props, before, item),
          path: `${path}[${i}]`,
          tracked: tracked?.element(i),
          parent,
        }),
      );
    }
    if (!isJSONObject(value)) return true;
    return Object.entries(value).every(([key, child]) => {
      const property = node.properties.get(key);
      const below = property === undefined ? `${path}[${key}]` : path === "" ? key : `${path}.${key}`;
      // The apiVersion of another version is no change that the client made.
      const isMeta = path === "" && (key === "apiVersion" || key === "kind");
      const before = isJSONObject(old) && Object.hasOwn(old, key) ? old[key] : undefined;
      const next = isMeta ? { tracked: undefined, parent: undefined } : { tracked: tracked?.field(key), parent };
      const isFloat = floatTextOf(value, key) !== undefined;
      return this.visit(property ?? node.additional, { value: child, isFloat, old: before, path: below, ...next });
    });
  }

  #check(node: RuleNode, place: Place): boolean {
    if (node.rules?.length === 0) return true;
    const at = place.path === "" ? noPath : place.path;
    const type = node.props.type ?? "";
    const wrong = (detail: string): void => void this.errors.push(invalid(at, type, detail));
    if (node.rules === undefined) {
      wrong("rule compiler initialization error: failed to convert to declType for CEL validation rules");
      return true;
    }
    if (this.#budget <= 0) {
      wrong("validation failed due to running out of cost budget, no further validation rules will be run");
      return false;
    }
    const self = valueOrError(place.value, node, place.isFloat);
    const hasOld = place.old !== undefined && place.old !== null;
    const oldSelf = hasOld ? valueOrError(place.old, node) : undefined;
    // A messageExpression sees oldSelf only where a rule reads it, and never as an optional.
    const seesOld = hasOld && !(oldSelf instanceof CelError) && node.rules.some(({ program }) => program?.variables.has("oldSelf"));
    const plain = { ...(!(self instanceof CelError) && { self }), ...(seesOld && { oldSelf }) };
    for (const compiled of node.rules) {
      const { rule, program } = compiled;
      if (program === undefined) {
        wrong(`rule compile error: ${compiled.error}`);
        continue;
      }
      const isTransition = program.variables.has("oldSelf");
      if (isTransition && !hasOld && rule.optionalOldSelf !== true) continue;
      const shown = trimSpace(rule.message || rule.rule || "");
      const unreadable = [program.variables.has("self") && self, isTransition && oldSelf].find((one) => one instanceof CelError);
      if (unreadable !== undefined) {
        wrong(describeFailure(unreadable, shown));
        continue;
      }
      const data =
        rule.optionalOldSelf === true ? { ...plain, oldSelf: seesOld ? new OptionalValue(oldSelf as Value) : OptionalValue.none } : plain;
      const { value, error, cost } = program.evaluate(data, callCostMax);
      if (cost > this.#budget) {
        wrong("validation failed due to running out of cost budget, no further validation rules will be run");
        return false;
      }
      this.#budget -= cost;
      if (error instanceof CelCostError) {
        wrong(`'${error.message}': no further validation rules will be run due to call cost exceeds limit for rule: ${shown}`);
        return false;
      }
      if (error !== undefined) wrong(describeFailure(error, shown));
      else if (value !== true && !this.#report(compiled, { ...place, at, data: plain, isTransition, type, props: node.props }))
        return false;
    }
    return true;
  }

  #report(
    { rule, message }: CompiledRule,
    place: Place & { at: string; data: object; isTransition: boolean; type: string; props: JSONSchemaProps },
  ): boolean {
    const fallback = rule.message ? trimSpace(rule.message) : `failed rule: ${trimSpace(rule.rule ?? "")}`;
    const { detail, isLast } =
      message === undefined ? { detail: fallback, isLast: false } : this.#message(message, rule, place.data, fallback);
    const below = attempt(() => findField(rule.fieldPath ?? "", place.props).path);
    const path = below ? `${place.path}${place.path === "" ? "" : "."}${below}` : place.at;
    const error = isLast ? invalid(path, place.type, detail) : errorOf(rule, path, { value: place.value, type: place.type, detail });
    const unchanged = (place.tracked ?? place.parent)?.isUnchanged === true;
    if (!place.isTransition && unchanged) this.warnings.push(formatFieldError(error));
    else this.errors.push(error);
    return !isLast;
  }

  #message(
    message: Program,
    { messageExpression = "" }: ValidationRule,
    data: object,
    fallback: string,
  ): { detail: string; isLast: boolean } {
    const { value, error, cost } = message.evaluate(data as Readonly<Record<string, unknown>>, callCostMax);
    if (cost > this.#budget)
      return {
        detail: "messageExpression evaluation failed due to running out of cost budget, no further validation rules will be run",
        isLast: true,
      };
    if (error instanceof CelCostError) {
      const what = `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${quote(messageExpression)}`;
      return { detail: what, isLast: true };
    }
    this.#budget -= cost;
    const text = typeof value === "string" ? trimSpace(value) : "";
    const isUsable = text !== "" && !text.includes("\n") && new TextEncoder().encode(text).length <= messageBytesMax;
    return { detail: isUsable ? text : fallback, isLast: false };
  }
}

function describeFailure(error: CelError, rule: string): string {
  if (!(error instanceof CelOverloadError)) return `${error.message} evaluating rule: ${rule}`;
  return `'${error.message}': call arguments did not match a supported operator, function or macro signature for rule: ${rule}`;
}

function errorOf(
  { reason }: ValidationRule,
  path: string,
  { value, type, detail }: { value: unknown; type: string; detail: string },
): FieldError {
  // Objects and lists are too long to be repeated.
  const isLong = type === "object" || type === "array";
  switch (reason) {
    case "FieldValueForbidden":
      return forbidden(path, detail);
    case "FieldValueRequired":
      return required(path, detail);
    case "FieldValueDuplicate":
      return isLong ? { type: "FieldValueDuplicate", field: path, body: "Duplicate value" } : duplicate(path, value);
    default:
      return isLong ? { type: "FieldValueInvalid", field: path, body: `Invalid value: ${detail}` } : invalid(path, value, detail);
  }
}

/** Validation of the schema lets some values of a wrong type pass. */
function valueOrError(data: unknown, { props, type }: RuleNode, isFloat = false): Value | CelError {
  try {
    const value = toValue(data, type, isFloat);
    if (props["x-kubernetes-int-or-string"] !== true || typeof value === "string" || typeof value === "bigint") return value;
    return new CelError("invalid data, expected XIntOrString value to be either a string or integer");
  } catch (error) {
    if (error instanceof CelError) return error;
    throw error;
  }
}
