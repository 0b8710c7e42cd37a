// Checked expressions -> functions that evaluate them.
//
// P1. Errors are absorbed by && and || when the other side decides, as the language asks.
// P2. Every step is charged as upstream charges it, so that a limit is reached at the same place.
// Source of the costs: cel-go interpreter/runtimecost.go.

import { getOrInsert } from "@lenj/base";
import { costOfCall } from "./costs/actual.js";
import type { Environment } from "./environment.js";
import { type CelError, noSuchOverload } from "./errors.js";
import {
  absorbable,
  callOf,
  constant,
  conversionNames,
  type Evaluate,
  Frame,
  fail,
  folded,
  growing,
  hasField,
  isConstant,
  membership,
  type Planned,
  path,
  slotReader,
  step,
} from "./evaluation.js";
import { binaryOperators } from "./library/operators.js";
import { type Apply, dispatch } from "./overload.js";
import { patternError } from "./pattern.js";
import type { Bind, Call, Comprehension, Expr, ListExpr, MapExpr, Select, StructExpr } from "./syntax/ast.js";
import { CelProgramError } from "./syntax/source.js";
import type { CelType } from "./types.js";
import {
  ArrayList,
  describeValue,
  ListValue,
  LiteralMap,
  MapValue,
  OptionalValue,
  StructValue,
  TypeValue,
  typeOf,
  type Value,
} from "./values.js";

const createCosts = { list: 10, map: 30, struct: 40 };

export interface Plan {
  readonly run: Evaluate;
  /** Names of variables and the slots that must be filled before. */
  readonly variables: ReadonlyMap<string, number>;
}

export function planExpression(expr: Expr, environment: Environment): Plan {
  const planner = new Planner(environment);
  const { run } = planner.plan(expr);
  return { run, variables: planner.globals };
}

class Planner {
  readonly globals = new Map<string, number>();
  #slots = 0;
  readonly #scopes: Map<string, number | Evaluate>[] = [];

  constructor(private readonly environment: Environment) {}

  plan(expr: Expr): Planned {
    switch (expr.kind) {
      case "literal":
        return constant(expr.value);
      case "ident":
        return this.#name(expr.name);
      case "select":
        return expr.qualified === undefined ? this.#select(expr) : this.#name(expr.qualified);
      case "call":
        return this.#call(expr);
      case "list":
        return this.#list(expr);
      case "map":
        return this.#map(expr);
      case "struct":
        return this.#struct(expr);
      case "bind":
        return this.#bind(expr);
      case "comprehension":
        return this.#comprehension(expr);
    }
  }

  #name(name: string): Planned {
    for (let i = this.#scopes.length - 1; i >= 0; i--) {
      const found = this.#scopes[i]?.get(name);
      if (found !== undefined) return typeof found === "number" ? slotReader(found, name) : path(found);
    }
    if (this.environment.variables.has(name)) {
      const slot = getOrInsert(this.globals, name, () => this.#slots++);
      return slotReader(slot, name);
    }
    const type = this.environment.typeNamed(name);
    return type === undefined ? { run: () => fail(`no such attribute(s): ${name}`) } : constant(new TypeValue(type));
  }

  #scoped<T>(names: Map<string, number | Evaluate>, body: () => T): T {
    this.#scopes.push(names);
    try {
      return body();
    } finally {
      this.#scopes.pop();
    }
  }

  /** What a path goes on from; the start of the path is charged here when there is none yet. */
  #operand(expr: Expr): Evaluate {
    const operand = this.plan(expr);
    return operand.bare ?? operand.run;
  }

  #select(expr: Select): Planned {
    const operand = this.#operand(expr.operand);
    const { field } = expr;
    if (expr.isTest) return { run: (frame) => hasField(operand(frame), field, frame) };
    const { isOptional } = expr;
    return path((frame) => step(frame, operand(frame), field, isOptional));
  }

  #index(expr: Call, isOptional: boolean): Planned {
    const [operand, index] = expr.args.map((arg) => this.#operand(arg)) as [Evaluate, Evaluate];
    return path((frame) => {
      const target = operand(frame);
      let key: Value;
      try {
        key = index(frame);
      } catch (error) {
        frame.charge(1);
        throw error;
      }
      return step(frame, target, key, isOptional);
    });
  }

  #call(expr: Call): Planned {
    switch (expr.name) {
      case "_&&_":
        return this.#logic(expr, false);
      case "_||_":
        return this.#logic(expr, true);
      case "_?_:_": {
        const condition = this.plan(expr.args[0] as Expr).run;
        const [then, otherwise] = expr.args.slice(1).map((arg) => this.#operand(arg)) as [Evaluate, Evaluate];
        const run: Evaluate = (frame) => {
          const holds = condition(frame);
          if (typeof holds !== "boolean") throw noSuchOverload();
          return holds ? then(frame) : otherwise(frame);
        };
        return { run, bare: run };
      }
      case "_[_]":
        return this.#index(expr, false);
      case "_[?_]":
        return this.#index(expr, true);
      case "@not_strictly_false":
        return this.#notStrictlyFalse(expr.args[0] as Expr);
      case "or":
      case "orValue":
        if (expr.target !== undefined) return this.#alternative(expr, expr.target);
    }
    return this.#function(expr);
  }

  #logic(expr: Call, decisive: boolean): Planned {
    const terms = expr.args.map((arg) => this.plan(arg).run);
    const run: Evaluate = (frame) => {
      let failure: CelError | undefined;
      for (const term of terms) {
        try {
          const value = term(frame);
          if (value === decisive) return decisive;
          if (typeof value !== "boolean") failure ??= noSuchOverload();
        } catch (error) {
          failure ??= absorbable(error);
        }
      }
      if (failure !== undefined) throw failure;
      return !decisive;
    };
    return { run };
  }

  #notStrictlyFalse(arg: Expr): Planned {
    const value = this.plan(arg).run;
    return {
      run: (frame) => {
        let result = true;
        try {
          result = value(frame) !== false;
        } catch (error) {
          absorbable(error);
        }
        frame.charge(1);
        return result;
      },
    };
  }

  #alternative(expr: Call, target: Expr): Planned {
    const first = this.plan(target).run;
    const second = this.plan(expr.args[0] as Expr).run;
    const isValue = expr.name === "orValue";
    return {
      run: (frame) => {
        const optional = first(frame);
        if (!(optional instanceof OptionalValue)) return optional;
        if (optional.value === undefined) return second(frame);
        return isValue ? optional.value : optional;
      },
    };
  }

  #function(expr: Call): Planned {
    const nodes = expr.target === undefined ? expr.args : [expr.target, ...expr.args];
    const args = nodes.map((arg) => this.plan(arg).run);
    const isMember = expr.target !== undefined;
    if (["matches", "find", "findAll"].includes(expr.name) && isConstant(nodes[1] as Expr)) {
      const pattern = (args[1] as Evaluate)(new Frame(Number.POSITIVE_INFINITY));
      const broken = typeof pattern === "string" ? patternError(pattern) : undefined;
      if (broken !== undefined) throw new CelProgramError(broken);
    }
    const all = (this.environment.overloads(expr.name) ?? []).filter((overload) => overload.isMember === isMember);
    const candidates = all.filter(({ id }) => expr.overloads?.includes(id));
    const apply = binaryOperators[expr.name] ?? dispatch(expr.name, candidates);
    const cost = costOfCall(expr.name, candidates.length === 1 ? candidates[0]?.id : undefined);
    const call = { run: callOf(apply as Apply, args, cost) };
    if (expr.name === "@in" && expr.args[1]?.kind === "list" && isConstant(expr.args[1]))
      return membership(args[0] as Evaluate, (args[1] as Evaluate)(new Frame(Number.POSITIVE_INFINITY)) as ListValue);
    return conversionNames.has(expr.name) ? folded(nodes, call) : call;
  }

  #list({ elements }: ListExpr): Planned {
    const parts = elements.map(({ value, isOptional }) => ({ run: this.plan(value).run, isOptional }));
    return folded(
      elements.map(({ value }) => value),
      {
        run: (frame) => {
          frame.charge(createCosts.list);
          const items: Value[] = [];
          for (const { run, isOptional } of parts) {
            const value = run(frame);
            if (!isOptional) items.push(value);
            else if (!(value instanceof OptionalValue))
              fail(`cannot initialize optional list element from non-optional value ${describeValue(value)}`);
            else if (value.value !== undefined) items.push(value.value);
          }
          return new ArrayList(items);
        },
      },
    );
  }

  #map({ entries }: MapExpr): Planned {
    const parts = entries.map(({ key, value, isOptional }) => ({ key: this.plan(key).run, value: this.plan(value).run, isOptional }));
    return folded(
      entries.flatMap(({ key, value }) => [key, value]),
      {
        run: (frame) => {
          frame.charge(createCosts.map);
          const map = new LiteralMap();
          for (const part of parts) {
            const key = part.key(frame);
            const value = part.value(frame);
            if (!part.isOptional) map.add(key, value);
            else if (!(value instanceof OptionalValue))
              fail(`cannot initialize optional entry '${describeValue(key)}' from non-optional value ${describeValue(value)}`);
            else if (value.value !== undefined) map.add(key, value.value);
          }
          return map;
        },
      },
    );
  }

  #struct({ name, fields }: StructExpr): Planned {
    const type = this.environment.typeNamed(name) as CelType;
    const parts = fields.map((field) => ({ ...field, run: this.plan(field.value).run }));
    return {
      run: (frame) => {
        frame.charge(createCosts.struct);
        const values = new Map<string, Value>();
        for (const part of parts) {
          const value = part.run(frame);
          if (!part.isOptional) values.set(part.name, value);
          else if (!(value instanceof OptionalValue))
            fail(`cannot initialize optional entry '${part.name}' from non-optional value ${describeValue(value)}`);
          else if (value.value !== undefined) values.set(part.name, value.value);
        }
        return new StructValue(type, values);
      },
    };
  }

  #bind({ name, value, body }: Bind): Planned {
    const init = this.plan(value).run;
    const slot = this.#slots++;
    const read: Evaluate = (frame) => {
      frame.slots[slot] ??= init(frame);
      return frame.slots[slot] as Value;
    };
    const inner = this.#scoped(new Map([[name, read]]), () => this.plan(body).run);
    return {
      run: (frame) => {
        frame.slots[slot] = undefined;
        return inner(frame);
      },
    };
  }

  #comprehension(expr: Comprehension): Planned {
    const range = this.plan(expr.range).run;
    const init = this.plan(expr.init).run;
    const [accu, first, second] = [this.#slots++, this.#slots++, this.#slots++];
    const names = new Map<string, number>([[expr.variable, first]]);
    if (expr.variable2 !== undefined) names.set(expr.variable2, second);
    const [condition, step, result] = this.#scoped(new Map([["@result", accu]]), () => [
      ...this.#scoped(names, () => [this.plan(expr.condition).run, this.plan(expr.step).run] as const),
      this.plan(expr.result).run,
    ]);
    const hasTwo = expr.variable2 !== undefined;
    /** False when the loop is decided. */
    const turn = (frame: Frame, key: Value, value: Value): boolean => {
      const { slots } = frame;
      slots[first] = key;
      slots[second] = value;
      if (condition(frame) === false) return false;
      try {
        slots[accu] = step(frame);
      } catch (error) {
        // A later element may still decide.
        slots[accu] = absorbable(error);
      }
      return true;
    };
    return {
      run: (frame) => {
        const over = range(frame);
        frame.slots[accu] = growing(init(frame));
        if (over instanceof ListValue) {
          const { size } = over;
          for (let i = 0; i < size; i++) if (!(hasTwo ? turn(frame, BigInt(i), over.at(i)) : turn(frame, over.at(i), null))) break;
        } else if (over instanceof MapValue) {
          for (const key of over.keys()) if (!turn(frame, key, hasTwo ? (over.get(key) as Value) : null)) break;
        } else fail(hasTwo ? `unsupported comprehension range type: ${goTypeOf(over)}` : `got '${goTypeOf(over)}', expected iterable type`);
        return result(frame);
      },
    };
  }
}

/** "types.Null": how upstream's errors name a value that is no list or map. */
function goTypeOf(value: Value): string {
  const name = typeOf(value).name.replace(/^.*\.|_type$/, "");
  return `${name === "type" || name === "optional" ? "*" : ""}types.${name.charAt(0).toUpperCase()}${name.slice(1)}`;
}
