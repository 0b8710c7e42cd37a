// Compile once, evaluate often.
import { checkExpression } from "./checker.js";
import { estimateCost } from "./costs/estimate.js";
import type { Range } from "./costs/range.js";
import type { Environment } from "./environment.js";
import { CelError } from "./errors.js";
import { Frame } from "./evaluation.js";
import { toValue } from "./json-data.js";
import { planExpression } from "./plan.js";
import { parseExpression } from "./syntax/parser.js";
import { compileError } from "./syntax/source.js";
import type { CelType } from "./types.js";
import { validateLiterals } from "./validate-literals.js";
import type { Value } from "./values.js";

/** What a single evaluation may cost: about a tenth of a second upstream. */
export const callCostMax = 1_000_000;

export interface Outcome {
  readonly value?: Value;
  /** Set instead of a value when the evaluation failed. */
  readonly error?: CelError;
  readonly cost: number;
}

export interface Program {
  readonly type: CelType;
  /** The variables that it reads. */
  readonly variables: ReadonlySet<string>;
  /** Worked out when it is asked for. */
  readonly cost: Range;
  /** `data` are the variables, as JSON data or as values; those that are absent fail where they are read. */
  evaluate(data: Readonly<Record<string, unknown>>, costMax?: number): Outcome;
}

/** Throws CelCompileError, whose message shows each mistake in its place. */
export function compile(source: string, environment: Environment): Program {
  const expr = parseExpression(source, environment.hasBindings);
  const mistakes = checkExpression(expr, environment);
  if (mistakes.length === 0) mistakes.push(...validateLiterals(expr));
  if (mistakes.length > 0) throw compileError(source, mistakes);
  const plan = planExpression(expr, environment);
  let cost: Range | undefined;
  return {
    type: expr.type as CelType,
    variables: new Set(plan.variables.keys()),
    get cost() {
      cost ??= estimateCost(expr, environment);
      return cost;
    },
    evaluate(data, costMax = callCostMax) {
      const frame = new Frame(costMax);
      try {
        for (const [name, slot] of plan.variables) {
          if (Object.hasOwn(data, name)) frame.slots[slot] = toValue(data[name], environment.variables.get(name));
        }
        return { value: plan.run(frame), cost: frame.cost };
      } catch (error) {
        if (error instanceof CelError) return { error, cost: frame.cost };
        throw error;
      }
    },
  };
}
