// The ways to combine filters.
import { childrenOf, type Filter, type Item, isTrue, operators, pathsOf, update, type Value, valuesOf } from "./values.js";

export const identity: Filter = (input) => [input];
export const constant =
  (value: Value): Filter =>
  () => [{ value }];

/** Runs `next` for each output of `source`. Unlike a pipe, it keeps the input. */
export const forEach = (source: Filter, next: (output: Item, ...context: Parameters<Filter>) => Iterable<Item>): Filter =>
  function* (input, variables) {
    for (const output of source(input, variables)) yield* next(output, input, variables);
  };

export const pipe = (left: Filter, right: Filter): Filter => forEach(left, (output, _input, variables) => right(output, variables));

export const choose = (condition: Filter, then: Filter, otherwise: Filter): Filter =>
  forEach(condition, ({ value }, ...context) => (isTrue(value) ? then : otherwise)(...context));

/** Computes a value for each combination of outputs. The first filter varies slowest. */
export function combine([first, ...rest]: readonly Filter[], compute: (...values: Value[]) => Value): Filter {
  if (first === undefined) return () => [{ value: compute() }];
  return forEach(first, ({ value }, ...context) => combine(rest, (...values) => compute(value, ...values))(...context));
}

export const attempt = (body: Filter, handler: Filter = () => []): Filter =>
  function* (input, variables) {
    try {
      yield* body(input, variables);
    } catch (error) {
      yield* handler({ value: (error as Error).message }, variables);
    }
  };

export function* descend(input: Item): Iterable<Item> {
  yield input;
  if (typeof input.value === "object" && input.value !== null) for (const child of childrenOf(input)) yield* descend(child);
}

const modify =
  (target: Filter, change: Filter): Filter =>
  ({ value }, variables) => {
    const changed = (old: Value): Value | undefined => valuesOf(change({ value: old }, variables))[0];
    return [{ value: pathsOf(target, value, variables).reduce((result, path) => update(result, path, changed) ?? null, value) }];
  };

export function binary(operator: string, left: Filter, right: Filter): Filter {
  const operate = operators[operator];
  const truth = combine([right], isTrue);
  if (operate !== undefined) return combine([right, left], (b, a) => operate(a, b));
  if (operator === "|") return pipe(left, right);
  if (operator === "and") return choose(left, truth, constant(false));
  if (operator === "or") return choose(left, constant(true), truth);
  if (operator === "|=") return modify(left, right);
  if (operator === ",")
    return function* (...context) {
      yield* left(...context);
      yield* right(...context);
    };
  if (operator === "//")
    return (...context) => {
      const found = [...left(...context)].filter(({ value }) => isTrue(value));
      return found.length > 0 ? found : right(...context);
    };
  // What remains is "=", and an operator followed by "=".
  return forEach(right, ({ value }, ...context) =>
    modify(left, operator === "=" ? constant(value) : binary(operator.slice(0, -1), identity, constant(value)))(...context),
  );
}
