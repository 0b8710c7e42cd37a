// Refuses webhook configurations and policies whose expressions do not compile, when they are written: later, they would refuse everything.
// Source: pkg/apis/admissionregistration/validation.
import { type FieldError, FieldPath, invalid, semanticEqual } from "@lenj/apimachinery";
import { type CelType, type Environment, formatType, forNewExpressions } from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { type Compiled, compileExpression, conditionEnvironment } from "../expressions/conditions.js";
import type { AdmissionPlugin } from "../ports.js";
import { declareVariables } from "./variables.js";

type PolicySpec = admissionregistrationv1.ValidatingAdmissionPolicySpec & admissionregistrationv1.MutatingAdmissionPolicySpec;
type Webhook = admissionregistrationv1.ValidatingWebhook;

/** Not a plugin that could be switched off: upstream checks it where the objects are stored. */
export const expressionCheck: AdmissionPlugin = {
  name: "ExpressionCheck",
  handles: (operation) => operation === "CREATE" || operation === "UPDATE",
  check: ({ resource, object, oldObject }) => {
    if (resource.group !== "admissionregistration.k8s.io" || object === undefined) return undefined;
    const { spec, webhooks } = object as { spec?: PolicySpec; webhooks?: readonly Webhook[] };
    const { spec: oldSpec, webhooks: oldWebhooks } = (oldObject ?? {}) as typeof object & {
      spec?: PolicySpec;
      webhooks?: readonly Webhook[];
    };
    // What is stored may go on: only who changes expressions answers for them.
    if (oldObject !== undefined && semanticEqual([spec, webhooks], [oldSpec, oldWebhooks])) return undefined;
    return Promise.resolve(resource.resource.endsWith("policies") ? mistakesOf(spec) : webhookMistakes(webhooks));
  },
};

function webhookMistakes(webhooks: readonly Webhook[] = []): FieldError[] {
  return webhooks.flatMap(({ matchConditions }, position) =>
    conditionMistakes(FieldPath.of("webhooks").index(position).child("matchConditions"), matchConditions),
  );
}

function mistakesOf(spec: Partial<PolicySpec> = {}): FieldError[] {
  const at = FieldPath.of("spec");
  const hasParams = spec.paramKind !== undefined;
  const { variables, environment, messageEnvironment, mutationEnvironment } = declareVariables(spec.variables, hasParams);
  return [
    ...conditionMistakes(at.child("matchConditions"), spec.matchConditions, hasParams),
    ...variables.flatMap((variable, i) => {
      const compiled = variable.program ? compileExpression(variable.expression, forNewExpressions(environment)) : variable;
      return mistake(at.child("variables").index(i).child("expression"), variable.expression, compiled);
    }),
    ...(spec.validations ?? []).flatMap(({ expression, messageExpression }, i) => {
      const path = at.child("validations").index(i);
      return [
        ...check(path.child("expression"), expression, environment, "bool"),
        ...(messageExpression ? check(path.child("messageExpression"), messageExpression, messageEnvironment, "string") : []),
      ];
    }),
    ...(spec.auditAnnotations ?? []).flatMap(({ valueExpression }, i) =>
      check(at.child("auditAnnotations").index(i).child("valueExpression"), valueExpression?.trim(), environment, "string", "null_type"),
    ),
    ...(spec.mutations ?? []).flatMap(({ patchType, jsonPatch, applyConfiguration }, i) => {
      const path = at.child("mutations").index(i);
      return patchType === "JSONPatch"
        ? check(path.child("jsonPatch", "expression"), jsonPatch?.expression?.trim(), mutationEnvironment, "list(JSONPatch)")
        : check(path.child("applyConfiguration", "expression"), applyConfiguration?.expression?.trim(), mutationEnvironment, "Object");
    }),
  ];
}

function conditionMistakes(
  at: FieldPath,
  conditions: readonly admissionregistrationv1.MatchCondition[] = [],
  hasParams = false,
): FieldError[] {
  return conditions.flatMap(({ expression }, i) =>
    check(at.index(i).child("expression"), expression?.trim(), conditionEnvironment(hasParams), "bool"),
  );
}

/** The type must be exactly one of `results`, so `dyn` is refused. The kind's own validation reports a missing expression. */
function check(path: FieldPath, source: string | undefined, within: Environment, ...results: string[]): FieldError[] {
  if (!source?.trim()) return [];
  const compiled = compileExpression(source, forNewExpressions(within));
  const found = compiled.program && nameOf(compiled.program.type);
  if (found === undefined || results.includes(found)) return mistake(path, source, compiled);
  return [
    invalid(path, source, `must evaluate to ${results.length === 1 ? results[0] : `one of [${results.join(" ")}]`} but got ${found}`),
  ];
}

const nameOf = (type: CelType): string => (type.params.length === 0 ? type.name : formatType(type));

function mistake(path: FieldPath, source: string, { error }: Compiled): FieldError[] {
  return error === undefined || !source.trim() ? [] : [invalid(path, source, error)];
}
