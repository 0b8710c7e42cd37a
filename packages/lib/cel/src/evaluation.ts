// How planned expressions run: steps into data, calls, and what they are charged.
import type { CostOf } from "./costs/actual.js";
import { CelCostError, CelError, CelKeyError } from "./errors.js";
import { UInt } from "./numbers.js";
import type { Apply } from "./overload.js";
import type { Expr } from "./syntax/ast.js";
import { CelProgramError } from "./syntax/source.js";
import { describeValue, GrowingList, ListValue, LiteralMap, MapValue, OptionalValue, typeOf, type Value } from "./values.js";

export class Frame {
  cost = 0;
  /** Variables by their number; errors stand in for what could not be worked out. */
  readonly slots: (Value | CelError | undefined)[] = [];

  constructor(readonly costMax: number) {}

  charge(cost: number): void {
    this.cost += cost;
    if (this.cost > this.costMax) throw new CelCostError();
  }
}

export type Evaluate = (frame: Frame) => Value;

/** Paths into data are one step for upstream: their start is charged once, wherever the path goes on. */
export interface Planned {
  readonly run: Evaluate;
  /** Set for variables and paths: the same without the charge for their start. */
  readonly bare?: Evaluate;
}

export function fail(message: string): never {
  throw new CelError(message);
}

/** Errors of the expression itself; anything else goes on up. */
export function absorbable(error: unknown): CelError {
  if (error instanceof CelError && !(error instanceof CelCostError)) return error;
  throw error;
}

export const constant = (value: Value): Planned => ({ run: () => value });

export const conversionNames: ReadonlySet<string> = new Set([
  "bool",
  "bytes",
  "double",
  "duration",
  "dyn",
  "int",
  "string",
  "timestamp",
  "type",
  "uint",
]);

export function isConstant(expr: Expr): boolean {
  if (expr.kind === "literal") return true;
  if (expr.kind === "list") return expr.elements.every(({ value, isOptional }) => !isOptional && isConstant(value));
  if (expr.kind === "map") return expr.entries.every(({ key, value, isOptional }) => !isOptional && isConstant(key) && isConstant(value));
  return expr.kind === "call" && conversionNames.has(expr.name) && expr.args.every(isConstant);
}

/** What is made of constants only is made once, and costs nothing. */
export function folded(parts: readonly Expr[], planned: Planned): Planned {
  if (!parts.every(isConstant)) return planned;
  try {
    return constant(planned.run(new Frame(Number.POSITIVE_INFINITY)));
  } catch (error) {
    throw new CelProgramError(absorbable(error).message);
  }
}

/** `x in ['a', 'b']` is a look-up that costs nothing. */
export function membership(value: Evaluate, list: ListValue): Planned {
  if (list.size === 0) return constant(false);
  const texts = new Set(list);
  return {
    run: (frame) => {
      const wanted = value(frame);
      return texts.has(wanted) || (typeof wanted !== "string" && list.contains(wanted));
    },
  };
}

export const path = (bare: Evaluate): Planned => ({
  bare,
  run: (frame) => {
    frame.charge(1);
    return bare(frame);
  },
});

export function slotReader(slot: number, name: string): Planned {
  return path((frame) => {
    const value = frame.slots[slot];
    if (value === undefined) return fail(`no such attribute(s): ${name}`);
    if (value instanceof CelError) throw value;
    return value;
  });
}

export function hasField(target: Value, field: string, frame: Frame): boolean {
  frame.charge(1);
  const value = target instanceof OptionalValue ? target.value : target;
  return value !== undefined && lookUp(value, field, true) !== undefined;
}

export function step(frame: Frame, target: Value, key: Value, isOptional: boolean): Value {
  if (!isOptional && !(target instanceof OptionalValue)) {
    frame.charge(1);
    return follow(target, key, false);
  }
  // Looking for what may be missing costs nothing when it is.
  const value = follow(target, key, isOptional);
  if (value !== OptionalValue.none) frame.charge(1);
  return value;
}

function follow(target: Value, key: Value, isOptional: boolean): Value {
  if (target instanceof OptionalValue) {
    const value = target.value === undefined ? undefined : lookUp(target.value, key, true);
    return value === undefined ? OptionalValue.none : new OptionalValue(value);
  }
  const value = lookUp(target, key, isOptional);
  if (!isOptional) return value as Value;
  return value === undefined ? OptionalValue.none : new OptionalValue(value);
}

function lookUp(target: Value, key: Value, isOptional: boolean): Value | undefined {
  if (target instanceof ListValue) {
    const index = indexOf(key);
    if (index >= 0 && index < target.size) return target.at(index);
    return isOptional ? undefined : fail(`index out of bounds: ${describeValue(key)}`);
  }
  const value = target instanceof MapValue ? target.get(key) : undefined;
  if (value === undefined && !isOptional) throw new CelKeyError(describeValue(key));
  return value;
}

function indexOf(key: Value): number {
  if (typeof key === "bigint") return Number(key);
  if (key instanceof UInt) return Number(key.value);
  if (typeof key === "number") return Number.isInteger(key) ? key : fail(`unsupported index value ${key} in list`);
  return fail(`unsupported index type '${typeOf(key).name}' in list`);
}

export function callOf(apply: Apply, args: readonly Evaluate[], cost: CostOf): Evaluate {
  const [first, second] = args;
  if (first !== undefined && second !== undefined && args.length === 2) {
    return (frame) => {
      let a: Value;
      let b: Value;
      try {
        a = first(frame);
      } catch (error) {
        return failed(frame, error, [], [second], cost);
      }
      try {
        b = second(frame);
      } catch (error) {
        return failed(frame, error, [a], [], cost);
      }
      return finish(frame, apply, [a, b], cost);
    };
  }
  return (frame) => {
    const values: Value[] = [];
    for (const arg of args) {
      try {
        values.push(arg(frame));
      } catch (error) {
        return failed(frame, error, values, args.slice(values.length + 1), cost);
      }
    }
    return finish(frame, apply, values, cost);
  };
}

function finish(frame: Frame, apply: Apply, args: readonly Value[], cost: CostOf): Value {
  let result: Value;
  try {
    result = apply(...args);
  } catch (error) {
    charge(frame, cost, args, null);
    throw error;
  }
  charge(frame, cost, args, result);
  return result;
}

function charge(frame: Frame, cost: CostOf, args: readonly Value[], result: Value): void {
  frame.charge(typeof cost === "number" ? cost : cost(args, result));
}

/** An error does not keep the arguments behind it from being worked out, and the call is charged as if it were a small value. */
function failed(frame: Frame, error: unknown, done: readonly Value[], rest: readonly Evaluate[], cost: CostOf): never {
  absorbable(error);
  const args = [...done, null];
  for (const arg of rest) {
    try {
      args.push(arg(frame));
    } catch (other) {
      absorbable(other);
      args.push(null);
    }
  }
  charge(frame, cost, args, null);
  throw error;
}

export function growing(value: Value): Value {
  if (value instanceof ListValue && value.size === 0) return new GrowingList();
  return value instanceof MapValue && value.size === 0 ? new LiteralMap() : value;
}
