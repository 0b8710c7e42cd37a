// The rules of a definition must compile, and may not be able to cost too much.
import { formatFixed } from "@lenj/base";
import type { CelType } from "@lenj/cel";
import { type FieldError, forbidden, internal, invalid } from "../../field/field-error.js";
import type { FieldPath } from "../../field/path.js";
import { compileRules } from "./cel-rules.js";
import { cardinalityOf, celTypeOf } from "./cel-types.js";
import type { JSONSchemaProps, ValidationRule } from "./props.js";

const ruleCostMax = 10_000_000;
const definitionCostMax = 100_000_000;
const untyped =
  "internal error: failed to construct type information for x-kubernetes-validations rules: unable to convert structural schema to CEL declarations";

export interface RuleContext {
  /** Undefined for data that expressions cannot reach. */
  readonly type: CelType | undefined;
  /** How many such values an object can have; undefined when the schema sets no bound. */
  readonly cardinality: number | undefined;
  /** The list from which on old values cannot be found again. */
  readonly uncorrelatedAt?: FieldPath;
}

export interface RuleCost {
  readonly path: FieldPath;
  readonly cost: number;
}

interface Costs {
  readonly costs: RuleCost[];
  readonly isUnchanged: boolean;
}

export function checkNodeRules(props: JSONSchemaProps, path: FieldPath, context: RuleContext & Costs): FieldError[] {
  const { type, uncorrelatedAt, costs, isUnchanged } = context;
  if (type === undefined)
    return props["x-kubernetes-validations"]?.length ? [internal(path.child("x-kubernetes-validations"), untyped)] : [];
  const cardinality = context.cardinality ?? cardinalityOf(type);
  const errors: FieldError[] = [];
  const charge = (at: FieldPath, cost: number, what: string): void => {
    if (cost > ruleCostMax && !isUnchanged) errors.push(forbidden(at, costMessage(what, cost, ruleCostMax)));
    costs.push({ path: at, cost });
  };
  let compiled = compileRules(props, type, !isUnchanged);
  // Messages name types from the rule's own place, not from the root.
  if (compiled.some(({ error, messageError }) => error ?? messageError))
    compiled = compileRules(
      props,
      celTypeOf(props, "selfType", type.fields?.has("metadata") === true && type.fields.has("kind")) ?? type,
      !isUnchanged,
    );
  for (const [i, { rule, program, error, message, messageError }] of compiled.entries()) {
    const at = path.child("x-kubernetes-validations").index(i);
    if (program === undefined) errors.push(invalid(at.child("rule"), goRule(rule), error ?? ""));
    if (program?.variables.has("oldSelf") !== true && rule.optionalOldSelf !== undefined)
      errors.push(invalid(at.child("optionalOldSelf"), rule.optionalOldSelf, "may not be set if oldSelf is not used in rule"));
    if (program === undefined) continue;
    charge(at.child("rule"), program.cost.max * cardinality, "estimated rule cost");
    if (messageError !== undefined) errors.push(invalid(at.child("messageExpression"), goRule(rule), messageError));
    if (message !== undefined) charge(at.child("messageExpression"), message.cost.max, "estimated messageExpression cost");
    if (program.variables.has("oldSelf") && uncorrelatedAt !== undefined) {
      const why = `oldSelf cannot be used on the uncorrelatable portion of the schema within ${uncorrelatedAt.toString()}`;
      errors.push(invalid(at.child("rule"), rule.rule, why));
    }
  }
  return errors;
}

export function checkTotalCost(costs: readonly RuleCost[], path: FieldPath): FieldError[] {
  const total = costs.reduce((sum, { cost }) => sum + cost, 0);
  if (total <= definitionCostMax) return [];
  const dearest = costs.filter(({ cost }) => cost >= definitionCostMax / 100).sort((a, b) => b.cost - a.cost);
  const why = "contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema";
  const what = "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema";
  return [...dearest.slice(0, 4).map((rule) => forbidden(rule.path, why)), forbidden(path, costMessage(what, total, definitionCostMax))];
}

function costMessage(what: string, cost: number, max: number): string {
  const factor = cost / max;
  const shown = factor > 100 ? "more than 100x" : `${formatFixed(factor, factor < 1.5 ? 6 : 1)}x`;
  const advice = "try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared";
  return `${what} exceeds budget by factor of ${shown} (${advice})`;
}

/** As upstream prints a rule. */
function goRule(rule: ValidationRule): unknown {
  return {
    Rule: rule.rule ?? "",
    Message: rule.message ?? "",
    MessageExpression: rule.messageExpression ?? "",
    Reason: rule.reason ?? null,
    FieldPath: rule.fieldPath ?? "",
    OptionalOldSelf: rule.optionalOldSelf ?? null,
  };
}
