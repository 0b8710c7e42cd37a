// ValidatingAdmissionPolicies: expressions that judge writes, with the consequences that their bindings name.
// Source: k8s.io/apiserver pkg/admission/plugin/policy/validating/{dispatcher,validator}.go.
import { StatusError } from "@lenj/apimachinery";
import { authorizerTypes } from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { annotationJSON } from "../../audit/notes.js";
import type { KubeObject } from "../../auth/ports.js";
import { withAuthorizer } from "../expressions/authorizer.js";
import {
  type Compiled,
  type Condition,
  checkConditions,
  compileConditions,
  compileExpression,
  outOfBudget,
} from "../expressions/conditions.js";
import type { AdmissionAttributes, AdmissionDependencies, AdmissionPlugin, AdmissionTools } from "../ports.js";
import { aggregate, forbid } from "../refusal.js";
import { BoundPolicies, type BoundPolicy, compiledOnce } from "./bound-policies.js";
import { declareVariables, PolicyEvaluation, type PolicyScope } from "./variables.js";

type Policy = KubeObject & admissionregistrationv1.ValidatingAdmissionPolicy;

interface CompiledPolicy {
  readonly scope: PolicyScope;
  readonly conditions: readonly Condition[];
  readonly validations: readonly {
    readonly rule: admissionregistrationv1.Validation;
    readonly check: Compiled;
    readonly message: Compiled | undefined;
  }[];
  readonly annotations: readonly { readonly key: string; readonly expression: string; readonly value: Compiled }[];
}

interface Denial {
  readonly index: number;
  readonly message: string;
  readonly reason: string;
}

interface Findings {
  readonly denials: readonly Denial[];
  readonly annotations: readonly (readonly [key: string, value: string])[];
  /** Mistakes in audit annotations refuse, whatever the binding says. */
  readonly mistakes: readonly string[];
}

const nothingFound: Findings = { denials: [], annotations: [], mistakes: [] };
const messageBytesMax = 5 * 1_024;
const annotationCharsMax = 10 * 1_024;
const codes: Readonly<Record<string, number>> = { Forbidden: 403, Unauthorized: 401, RequestEntityTooLarge: 413 };

export function validatingPolicies(tools: AdmissionDependencies & AdmissionTools): AdmissionPlugin {
  const policies = new BoundPolicies<Policy>("validating", tools);
  const compile = compiledOnce(compilePolicy);

  const evaluate = async (bound: BoundPolicy<Policy>, write: AdmissionAttributes): Promise<Findings> => {
    const { policy } = bound;
    const { object = null, facts } = await policies.factsFor(bound, write);
    return withAuthorizer(tools.authorizer, write, (authorizer) => judge(policy, compile(policy), { ...facts, object, ...authorizer }));
  };

  return {
    name: "ValidatingAdmissionPolicy",
    handles: () => true,
    validate: async (write) => {
      const { bound, problems } = await policies.find(write);
      const refusals = problems.map(({ policy, binding, problem }) => ({ text: refusalText(policy, binding, problem), reason: "" }));
      const published = new Map<string, Set<string>>();
      for (const item of bound) {
        const { policy, binding } = item;
        const { denials, annotations, mistakes } = await evaluate(item, write);
        for (const [key, value] of annotations)
          published.set(key, (published.get(key) ?? new Set()).add(value.slice(0, annotationCharsMax)));
        const actions = binding?.spec?.validationActions ?? [];
        for (const { index, message, reason } of denials) {
          const [policyName, bindingName] = [policy.metadata?.name, binding?.metadata?.name];
          if (actions.includes("Deny")) refusals.push({ text: refusalText(policy, binding, message), reason });
          if (actions.includes("Warn"))
            write.addWarning(`Validation failed for ValidatingAdmissionPolicy '${policyName}' with binding '${bindingName}': ${message}`);
          if (actions.includes("Audit")) {
            const failure = { message, policy: policyName, binding: bindingName, expressionIndex: index, validationActions: actions };
            write.addAuditAnnotation("validation.policy.admission.k8s.io/validation_failure", annotationJSON([failure]));
          }
        }
        for (const message of mistakes) refusals.push({ text: refusalText(policy, binding, message), reason: "" });
      }
      for (const [key, values] of published) write.addAuditAnnotation(key, [...values].join(", "));
      const [first] = refusals;
      if (first !== undefined) throw refusal(write, first.text, first.reason || "Invalid");
    },
  };
}

function compilePolicy({ spec = {} }: Policy): CompiledPolicy {
  const hasParams = spec.paramKind !== undefined;
  const scope = declareVariables(spec.variables, hasParams);
  return {
    scope,
    conditions: compileConditions(spec.matchConditions, hasParams),
    validations: (spec.validations ?? []).map((rule) => ({
      rule,
      check: compileExpression(rule.expression ?? "", scope.environment),
      message: rule.messageExpression ? compileExpression(rule.messageExpression, scope.messageEnvironment) : undefined,
    })),
    annotations: (spec.auditAnnotations ?? []).map(({ key = "", valueExpression = "" }) => ({
      key,
      expression: valueExpression,
      value: compileExpression(valueExpression, scope.environment),
    })),
  };
}

function judge(policy: Policy, compiled: CompiledPolicy, data: Readonly<Record<string, unknown>>): Findings {
  const { scope, conditions, validations, annotations } = compiled;
  const isLenient = policy.spec?.failurePolicy === "Ignore";
  if (conditions.length > 0) {
    const { isMatch, errors } = checkConditions(conditions, data);
    if (errors.length > 0 && !isLenient) return { ...nothingFound, denials: [{ index: 0, message: aggregate(errors), reason: "" }] };
    if (!isMatch) return nothingFound;
  }
  const evaluation = new PolicyEvaluation(scope, data);
  const denials = validations.flatMap(({ rule, check, message }, index): Denial[] => {
    const { expression = "", reason = "" } = rule;
    const outcome = evaluation.evaluate(check, expression);
    if ("error" in outcome) return isLenient ? [] : [{ index, message: outcome.error, reason: "" }];
    if (outcome.value === true) return [];
    const made = message && evaluation.evaluate(message, rule.messageExpression ?? "");
    const text = made !== undefined && "value" in made && typeof made.value === "string" ? made.value.trim() : "";
    const isUsable = text !== "" && text.length <= messageBytesMax && !text.includes("\n");
    return [{ index, message: isUsable ? text : rule.message?.trim() || `failed expression: ${expression.trim()}`, reason }];
  });
  if (evaluation.isOutOfBudget) return { ...nothingFound, denials: isLenient ? [] : [{ index: 0, message: outOfBudget, reason: "" }] };
  // Annotations have a budget of their own. They compile with the authorizer, but run without it.
  const unauthorized = Object.entries(data).filter(([name]) => !(name in authorizerTypes));
  const annotating = new PolicyEvaluation(scope, Object.fromEntries(unauthorized));
  const published: (readonly [string, string])[] = [];
  const mistakes: string[] = [];
  for (const { key, expression, value } of annotations) {
    const outcome = annotating.evaluate(value, expression);
    if ("error" in outcome) {
      if (!isLenient) mistakes.push(outcome.error);
    } else if (typeof outcome.value === "string") {
      if (outcome.value.trim() !== "") published.push([`${policy.metadata?.name}/${key}`, outcome.value.trim()]);
    } else if (outcome.value !== null)
      mistakes.push(`valueExpression '${expression}' resulted in unsupported return type. Return type must be either string or null.`);
  }
  return { denials, annotations: published, mistakes };
}

function refusalText(policy: KubeObject, binding: KubeObject | undefined, message: string): string {
  const by = binding === undefined ? "" : ` with binding '${binding.metadata?.name}'`;
  return `ValidatingAdmissionPolicy '${policy.metadata?.name}'${by} denied request: ${message}`;
}

function refusal(write: AdmissionAttributes, message: string, reason: string): StatusError {
  const { status } = forbid(write, message);
  const details = { ...status.details, causes: [...(status.details?.causes ?? []), { message }] };
  return new StatusError({ ...status, reason, code: codes[reason] ?? 422, details } as StatusError["status"]);
}
