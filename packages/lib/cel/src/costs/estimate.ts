// The least and the most that an expression can cost, before there is data: from the sizes that its literals have and that the
// schema allows. Definitions with rules that are too dear are refused by it, so the numbers are upstream's.
// Source: cel-go checker/cost.go.
import type { Environment } from "../environment.js";
import type { Call, Comprehension, Expr } from "../syntax/ast.js";
import type { CelType } from "../types.js";
import { sizeOf } from "../values.js";
import { type CallEstimate, type Estimated, estimateCall } from "./call-estimates.js";
import { exactly, most, nothing, product, type Range, sum, union, unknown } from "./range.js";

export function estimateCost(expr: Expr, environment: Environment): Range {
  return new Estimator(environment).cost(expr);
}

/** How long the keys and values of a container are. */
interface Entries {
  readonly kind: "list" | "map";
  readonly key: Range;
  readonly value: Range;
}

interface Local {
  /** The way to the data: a variable, then fields, "@items", "@keys" and "@values". */
  readonly path: readonly string[];
  readonly size: Range | undefined;
  readonly entries: Entries | undefined;
}

const one = exactly(1);

class Estimator {
  readonly #paths = new Map<Expr, readonly string[]>();
  readonly #sizes = new Map<Expr, Range>();
  readonly #entries = new Map<Expr, Entries>();
  readonly #locals = new Map<string, Local[]>();

  constructor(private readonly environment: Environment) {}

  cost(expr: Expr): Range {
    switch (expr.kind) {
      case "literal":
        return nothing;
      case "ident":
        this.#paths.set(expr, this.#local(expr.name)?.path ?? [expr.name]);
        return one;
      case "select":
        return this.#select(expr);
      case "call":
        return this.#call(expr);
      case "list": {
        const costs = expr.elements.map(({ value }) => this.cost(value));
        this.#entries.set(expr, { kind: "list", key: one, value: this.#common(expr.elements.map(({ value }) => value)) });
        return sum(...costs, exactly(10));
      }
      case "map": {
        const costs = expr.entries.flatMap(({ key, value }) => [this.cost(key), this.cost(value)]);
        const key = this.#common(expr.entries.map((entry) => entry.key));
        this.#entries.set(expr, { kind: "map", key, value: this.#common(expr.entries.map(({ value }) => value)) });
        return sum(...costs, exactly(30));
      }
      case "struct":
        return sum(...expr.fields.map(({ value }) => this.cost(value)), exactly(40));
      case "bind": {
        const value = this.cost(expr.value);
        const local = { path: this.#path(expr.value), size: this.#size(expr.value), entries: this.#entriesOf(expr.value) };
        const body = this.#with(new Map([[expr.name, local]]), () => this.cost(expr.body));
        this.#copySizes(expr, expr.body);
        // The empty list that a binding is written with upstream.
        return sum(exactly(10), value, body);
      }
      case "comprehension":
        return this.#comprehension(expr);
    }
  }

  #select(expr: Expr & { kind: "select" }): Range {
    if (expr.qualified !== undefined) {
      this.#paths.set(expr, [expr.qualified]);
      return one;
    }
    const operand = this.cost(expr.operand);
    if (expr.isTest) return operand;
    if (expr.isOptional) return sum(operand, one);
    this.#paths.set(expr, [...this.#path(expr.operand), expr.field]);
    const isStep = ["map", "struct", "param"].includes(expr.operand.type?.kind ?? "");
    return isStep ? sum(operand, one) : operand;
  }

  #call(expr: Call): Range {
    if (expr.name === "dyn") {
      const cost = this.cost(expr.args[0] as Expr);
      this.#copySizes(expr, expr.args[0] as Expr);
      return sum(cost, one);
    }
    const costs = expr.args.map((arg) => this.cost(arg));
    const args = expr.args.map((arg) => this.#node(arg));
    const targetCost = expr.target === undefined ? nothing : this.cost(expr.target);
    const target = expr.target && this.#node(expr.target);
    let cost: Range = { min: most, max: 0 };
    let size: Range | undefined;
    for (const id of expr.overloads ?? []) {
      const estimate = this.#estimate(expr, id, { target, args, costs });
      cost = union(cost, estimate.cost);
      if (estimate.size !== undefined) size = size === undefined ? estimate.size : union(size, estimate.size);
      const step = id === "index_list" ? "@items" : id === "index_map" ? "@values" : undefined;
      if (step !== undefined) {
        size = this.#entriesOf(expr.args[0] as Expr)?.value;
        this.#paths.set(expr, [...this.#path(expr.args[0] as Expr), step]);
      }
      size ??= this.#size(expr);
    }
    if (size !== undefined) this.#sizes.set(expr, size);
    return sum(targetCost, cost);
  }

  #estimate(
    expr: Call,
    id: string,
    given: { target: Estimated | undefined; args: readonly Estimated[]; costs: readonly Range[] },
  ): CallEstimate {
    const { target, args, costs } = given;
    const [first = nothing, second = nothing, third = nothing] = costs;
    if (id === "logical_and" || id === "logical_or") return { cost: { min: first.min, max: sum(first, second).max } };
    if (id === "conditional") {
      const [then, otherwise] = expr.args.slice(1) as [Expr, Expr];
      this.#joinEntries(expr, then, otherwise);
      return { cost: sum(first, union(second, third)), size: union(this.#size(then) ?? unknown, this.#size(otherwise) ?? unknown) };
    }
    if (expr.name === "_+_") this.#joinEntries(expr, expr.args[0] as Expr, expr.args[1] as Expr);
    const { cost, size } = estimateCall({ name: expr.name, id, target, args });
    return { cost: sum(cost, ...costs), ...(size && { size }) };
  }

  #joinEntries(expr: Expr, a: Expr, b: Expr): void {
    const [left, right] = [this.#entriesOf(a), this.#entriesOf(b)];
    if (left !== undefined && right !== undefined)
      this.#entries.set(expr, { kind: left.kind, key: union(left.key, right.key), value: union(left.value, right.value) });
  }

  #comprehension(expr: Comprehension): Range {
    const head = sum(this.cost(expr.range), this.cost(expr.init));
    const accu: Local = { path: this.#path(expr.init), size: this.#size(expr.init), entries: this.#entriesOf(expr.init) };
    const variables = this.#variables(expr);
    const { loop, result } = this.#with(new Map([["@result", accu]]), () => {
      const each = this.#with(variables, () => sum(this.cost(expr.condition), this.cost(expr.step)));
      return { loop: each, result: this.cost(expr.result) };
    });
    const count = this.#size(expr.range) ?? unknown;
    if (expr.init.kind === "literal") this.#sizes.set(expr, this.#size(expr.init) ?? one);
    else {
      this.#sizes.set(expr, count);
      const entries = this.#entriesOf(expr.step);
      if (entries !== undefined) this.#entries.set(expr, entries);
    }
    return sum(head, result, product(count, loop));
  }

  #variables({ range, variable, variable2 }: Comprehension): Map<string, Local> {
    const entries = this.#entriesOf(range);
    const isList = (entries?.kind ?? range.type?.kind) === "list";
    const path = this.#path(range);
    const key: Local = { path: [...path, isList ? "@indices" : "@keys"], size: entries?.key, entries: undefined };
    const value: Local = { path: [...path, isList ? "@items" : "@values"], size: entries?.value, entries: undefined };
    if (variable2 === undefined) return new Map([[variable, isList ? value : key]]);
    return new Map([
      [variable, key],
      [variable2, value],
    ]);
  }

  #with<T>(locals: ReadonlyMap<string, Local>, body: () => T): T {
    for (const [name, local] of locals) this.#locals.set(name, [...(this.#locals.get(name) ?? []), local]);
    const result = body();
    for (const name of locals.keys()) this.#locals.get(name)?.pop();
    return result;
  }

  #local(name: string): Local | undefined {
    return this.#locals.get(name)?.at(-1);
  }

  #path(expr: Expr): readonly string[] {
    const local = expr.kind === "ident" ? this.#local(expr.name) : undefined;
    return local?.path ?? this.#paths.get(expr) ?? [];
  }

  #node(expr: Expr): Estimated {
    const path = this.#path(expr);
    const size = this.#size(expr);
    const element = expr.type?.params[0];
    const elementSize = (): Range => (path.length === 0 ? undefined : this.#declaredSize([...path, "@items"])) ?? unknown;
    return {
      type: expr.type as CelType,
      size: size ?? unknown,
      elementType: element,
      elementSize,
      literal: expr.kind === "literal" ? expr.value : undefined,
    };
  }

  #common(exprs: readonly Expr[]): Range {
    if (exprs.length === 0) return nothing;
    return exprs.map((expr) => this.#size(expr) ?? unknown).reduce(union);
  }

  #copySizes(to: Expr, from: Expr): void {
    const [size, entries] = [this.#size(from), this.#entriesOf(from)];
    if (size !== undefined) this.#sizes.set(to, size);
    if (entries !== undefined) this.#entries.set(to, entries);
  }

  #entriesOf(expr: Expr): Entries | undefined {
    return this.#entries.get(expr) ?? (expr.kind === "ident" ? this.#local(expr.name)?.entries : undefined);
  }

  #size(expr: Expr): Range | undefined {
    const known = this.#sizes.get(expr);
    if (known !== undefined) return known;
    if (expr.kind === "literal") return exactly(sizeOf(expr.value));
    if (expr.kind === "list") return exactly(expr.elements.length);
    if (expr.kind === "map") return exactly(expr.entries.length);
    const declared = this.#declaredSize(this.#path(expr));
    if (declared !== undefined) return declared;
    if (expr.type !== undefined && isScalar(expr.type)) return one;
    return expr.kind === "ident" ? this.#local(expr.name)?.size : undefined;
  }

  /** What the schema allows at the end of a path. */
  #declaredSize([root, ...steps]: readonly string[]): Range | undefined {
    const { variables } = this.environment;
    // Whatever else a path begins with, a type or the elements of a new list, upstream takes for the object.
    let type = root === undefined ? undefined : (variables.get(root) ?? variables.get("self"));
    for (const step of steps) {
      if (step === "@items") type = type?.kind === "list" ? type.params[0] : undefined;
      else if (step === "@values") type = type?.kind === "map" ? type.params[1] : undefined;
      else if (step === "@keys") type = type?.kind === "map" ? type.params[0] : undefined;
      else type = type?.sizesSelections === true ? type.params[1] : type?.fields?.get(step);
    }
    return type?.maxElements === undefined ? undefined : { min: 0, max: type.maxElements };
  }
}

function isScalar({ kind, name, params }: CelType): boolean {
  if (name === "optional_type") return isScalar(params[0] as CelType);
  return ["bool", "double", "duration", "int", "timestamp", "uint"].includes(kind);
}
