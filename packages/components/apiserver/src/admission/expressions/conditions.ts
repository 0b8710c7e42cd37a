// matchConditions: expressions that must all hold before a webhook or policy is asked.
// Source: k8s.io/apiserver pkg/admission/plugin/webhook/matchconditions/matcher.go.
import {
  authorizerTypes,
  CelCompileError,
  compile,
  createEnvironment,
  dynType,
  type Environment,
  namespaceType,
  type Program,
  requestType,
} from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";

/** What all expressions about writes may name. */
export const writeVariables = { object: dynType, oldObject: dynType, request: requestType, namespaceObject: namespaceType };

/** Match conditions are evaluated before the variables of a policy. */
export const conditionEnvironment = (hasParams: boolean): Environment =>
  createEnvironment({ variables: { ...writeVariables, ...authorizerTypes, ...(hasParams && { params: dynType }) } });

/** For all conditions of one webhook or policy together. */
const conditionsCostMax = 2_500_000;

export const outOfBudget = "validation failed due to running out of cost budget, no further validation rules will be run";

export interface Compiled {
  readonly program?: Program;
  readonly error?: string;
}

export function compileExpression(source: string, within: Environment): Compiled {
  try {
    return { program: compile(source, within) };
  } catch (error) {
    if (error instanceof CelCompileError) return { error: `compilation failed: ${error.message}` };
    throw error;
  }
}

export interface Condition extends Compiled {
  readonly name: string;
  readonly expression: string;
}

export function compileConditions(conditions: readonly admissionregistrationv1.MatchCondition[] = [], hasParams = false): Condition[] {
  return conditions.map(({ name = "", expression = "" }) => ({
    name,
    expression,
    ...compileExpression(expression, conditionEnvironment(hasParams)),
  }));
}

/** One that is false decides alone; else mistakes are to be told. */
export function checkConditions(
  conditions: readonly Condition[],
  data: Readonly<Record<string, unknown>>,
): { isMatch: boolean; errors: string[] } {
  // Conditions see the requested resource, also where an equivalent one matched.
  const request = data["request"] as { readonly requestResource: object };
  let left = conditionsCostMax;
  let isMatch = true;
  const errors: string[] = [];
  for (const { program, error, expression } of conditions) {
    const outcome = program?.evaluate({ ...data, request: { ...request, resource: request.requestResource }, namespaceObject: null });
    left -= outcome?.cost ?? 0;
    if (left < 0) return { isMatch: false, errors: [outOfBudget] };
    if (outcome?.value === false) isMatch = false;
    else if (outcome?.value !== true)
      errors.push(error ?? `expression '${expression}' resulted in error: ${outcome?.error?.message ?? "must evaluate to bool"}`);
  }
  return isMatch ? { isMatch: errors.length === 0, errors } : { isMatch, errors: [] };
}
