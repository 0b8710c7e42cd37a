// Expressions of policies: what they may name, and variables that are worked out when one asks for them.
// Source: k8s.io/apiserver pkg/admission/plugin/cel/{compile,composition,condition}.go.
import {
  authorizerTypes,
  CelError,
  type CelType,
  createEnvironment,
  createMutationEnvironment,
  dynType,
  type Environment,
  LazyObject,
  structType,
  type Value,
} from "@lenj/apimachinery/cel";
import type { admissionregistrationv1 } from "@lenj/proto/k8s";
import { type Compiled, compileExpression, outOfBudget, writeVariables } from "../expressions/conditions.js";

/** For all expressions of one policy about one write. Each also has the limit of one evaluation. */
const policyCostMax = 10_000_000;

export interface PolicyVariable extends Compiled {
  readonly name: string;
  readonly expression: string;
}

export interface PolicyScope {
  readonly variables: readonly PolicyVariable[];
  /** For validations and audit annotations. */
  readonly environment: Environment;
  /** Without the authorizer. */
  readonly messageEnvironment: Environment;
  /** With the types `Object` and `JSONPatch`. */
  readonly mutationEnvironment: Environment;
}

/** Each variable may name those before it. */
export function declareVariables(declared: readonly admissionregistrationv1.Variable[] = [], hasParams: boolean): PolicyScope {
  const fields: Record<string, CelType> = {};
  const environmentNow = (more: object, create = createEnvironment): Environment =>
    create({
      variables: {
        ...writeVariables,
        ...more,
        ...(hasParams && { params: dynType }),
        variables: structType("kubernetes.variables", fields),
      },
    });
  const variables = declared.map(({ name = "", expression = "" }): PolicyVariable => {
    const compiled = compileExpression(expression, environmentNow(authorizerTypes));
    fields[name] = variableType(compiled.program?.type ?? dynType);
    return { name, expression, ...compiled };
  });
  return {
    variables,
    environment: environmentNow(authorizerTypes),
    messageEnvironment: environmentNow({}),
    mutationEnvironment: environmentNow(authorizerTypes, createMutationEnvironment),
  };
}

/** Only scalars, lists and maps keep their type in a variable. */
const variableType = (type: CelType): CelType =>
  ["struct", "opaque", "type"].includes(type.kind) ? dynType : { ...type, params: type.params.map(variableType) };

/** Evaluates expressions of one policy about one write, within one budget. */
export class PolicyEvaluation {
  readonly #data: Readonly<Record<string, unknown>>;
  #left = policyCostMax;

  constructor({ variables }: PolicyScope, data: Readonly<Record<string, unknown>>) {
    const all = new LazyObject(
      variables.map(({ name }) => name),
      (name) => {
        const variable = variables.find((candidate) => candidate.name === name) as PolicyVariable;
        return this.#run(variable);
      },
    );
    this.#data = { ...data, variables: all };
  }

  get isOutOfBudget(): boolean {
    return this.#left < 0;
  }

  /** A value, or why there is none. */
  evaluate(compiled: Compiled, expression: string): { readonly value: Value } | { readonly error: string } {
    if (this.isOutOfBudget) return { error: outOfBudget };
    if (compiled.program === undefined) return { error: compiled.error ?? "" };
    const { value, error, cost } = compiled.program.evaluate(this.#data);
    this.#left -= cost;
    if (this.isOutOfBudget) return { error: outOfBudget };
    if (error !== undefined || value === undefined)
      return { error: `expression '${expression}' resulted in error: ${error?.message ?? ""}` };
    return { value };
  }

  #run({ name, program, error }: PolicyVariable): Value | undefined {
    const subject = `composited variable ${JSON.stringify(name)}`;
    if (program === undefined) throw new CelError(`${subject} fails to compile: ${error}`);
    const outcome = program.evaluate(this.#data);
    this.#left -= outcome.cost;
    if (outcome.error !== undefined) throw new CelError(`${subject} fails to evaluate: ${outcome.error.message}`);
    return outcome.value;
  }
}
