// Refuses webhook configurations and policies whose expressions do not compile, when they are written: later, they would refuse everything.
// Source: pkg/apis/admissionregistration/validation.
import { type FieldError, FieldPath, invalid, newInvalid, required, semanticEqual } from "@lenj/apimachinery";
import { mutationTypes } from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { type Compiled, compileConditions, compileExpression } from "../expressions/conditions.js";
import type { AdmissionPlugin } from "../ports.js";
import { conditionEnvironment, declareVariables } from "./variables.js";

type PolicySpec = admissionregistrationv1.ValidatingAdmissionPolicySpec & admissionregistrationv1.MutatingAdmissionPolicySpec;
type Webhook = admissionregistrationv1.ValidatingWebhook;

/** Not a plugin that could be switched off: upstream checks it where the objects are stored. */
export const expressionCheck: AdmissionPlugin = {
  name: "ExpressionCheck",
  handles: (operation) => operation === "CREATE" || operation === "UPDATE",
  validate: ({ resource, subresource, kind, object, oldObject, name }) => {
    if (resource.group !== "admissionregistration.k8s.io" || subresource !== "" || object === undefined) return;
    const { spec, webhooks } = object as { spec?: PolicySpec; webhooks?: readonly Webhook[] };
    const { spec: oldSpec, webhooks: oldWebhooks } = (oldObject ?? {}) as typeof object & {
      spec?: PolicySpec;
      webhooks?: readonly Webhook[];
    };
    // What is stored may go on: only who changes expressions answers for them.
    if (oldObject !== undefined && semanticEqual([spec, webhooks], [oldSpec, oldWebhooks])) return;
    const errors = resource.resource.endsWith("policies") ? mistakesOf(spec) : webhookMistakes(webhooks);
    if (errors.length > 0) throw newInvalid(kind, name || (object.metadata?.name ?? ""), errors);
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
  const { variables, environment } = declareVariables(spec.variables, { hasParams, typeNamed: mutationTypes });
  const check = (path: FieldPath, source: string | undefined, result?: string): FieldError[] =>
    source?.trim()
      ? mistake(path, source, compileExpression(source, environment, result))
      : [required(path, "expression is not specified")];
  const conditionsIn = conditionEnvironment({ hasParams });
  return [
    ...conditionMistakes(at.child("matchConditions"), spec.matchConditions, conditionsIn),
    ...variables.flatMap((variable, i) => mistake(at.child("variables").index(i).child("expression"), variable.expression, variable)),
    ...(spec.validations ?? []).flatMap(({ expression, messageExpression }, i) => {
      const path = at.child("validations").index(i);
      return [
        ...check(path.child("expression"), expression, "bool"),
        ...(messageExpression ? check(path.child("messageExpression"), messageExpression, "string") : []),
      ];
    }),
    ...(spec.auditAnnotations ?? []).flatMap(({ valueExpression }, i) =>
      check(at.child("auditAnnotations").index(i).child("valueExpression"), valueExpression),
    ),
    ...(spec.mutations ?? []).flatMap(({ patchType, jsonPatch, applyConfiguration }, i) => {
      const path = at.child("mutations").index(i);
      return patchType === "JSONPatch"
        ? check(path.child("jsonPatch", "expression"), jsonPatch?.expression, "list")
        : check(path.child("applyConfiguration", "expression"), applyConfiguration?.expression, "struct");
    }),
  ];
}

function conditionMistakes(
  at: FieldPath,
  conditions: readonly admissionregistrationv1.MatchCondition[] = [],
  within?: Parameters<typeof compileConditions>[1],
): FieldError[] {
  return compileConditions(conditions, within).flatMap((compiled, i) =>
    mistake(at.index(i).child("expression"), conditions[i]?.expression ?? "", compiled),
  );
}

function mistake(path: FieldPath, source: string, { error }: Compiled): FieldError[] {
  return error === undefined ? [] : [invalid(path, source, error)];
}
