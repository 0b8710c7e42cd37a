// matchConditions: expressions that must all hold before a webhook or policy is asked.
// Source: k8s.io/apiserver pkg/admission/plugin/webhook/matchconditions/matcher.go.
import {
  CelCompileError,
  compile,
  createEnvironment,
  dynType,
  type Environment,
  type Program,
  parseType,
  requestType,
} from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";

/** What all expressions about writes may name. */
export const writeVariables = { object: dynType, oldObject: dynType, request: requestType, authorizer: parseType("Authorizer") };
const environment = createEnvironment({ variables: writeVariables });
/** For all conditions of one webhook or policy together. */
const conditionsCostMax = 2_500_000;

export const outOfBudget = "validation failed due to running out of cost budget, no further validation rules will be run";

export interface Compiled {
  readonly program?: Program;
  readonly error?: string;
}

export function compileExpression(source: string, within: Environment, result?: string): Compiled {
  try {
    const program = compile(source, within);
    const isWanted = result === undefined || program.type.kind === result || program.type.kind === "dyn";
    return isWanted ? { program } : { error: `must evaluate to ${result}` };
  } catch (error) {
    if (error instanceof CelCompileError) return { error: `compilation failed: ${error.message}` };
    throw error;
  }
}

export interface Condition extends Compiled {
  readonly name: string;
  readonly expression: string;
}

export function compileConditions(conditions: readonly admissionregistrationv1.MatchCondition[] = [], within = environment): Condition[] {
  return conditions.map(({ name = "", expression = "" }) => ({ name, expression, ...compileExpression(expression, within, "bool") }));
}

/** One that is false decides alone; else mistakes are to be told. */
export function checkConditions(
  conditions: readonly Condition[],
  data: Readonly<Record<string, unknown>>,
): { isMatch: boolean; errors: string[] } {
  let left = conditionsCostMax;
  const errors: string[] = [];
  for (const { program, error, expression } of conditions) {
    const outcome = program?.evaluate(data);
    left -= outcome?.cost ?? 0;
    if (left < 0) return { isMatch: false, errors: [outOfBudget] };
    if (outcome?.value === false) return { isMatch: false, errors: [] };
    if (outcome?.value !== true)
      errors.push(error ?? `expression '${expression}' resulted in error: ${outcome?.error?.message ?? "must evaluate to bool"}`);
  }
  return { isMatch: errors.length === 0, errors };
}
