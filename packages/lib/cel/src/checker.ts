// Gives every node of an expression its type, and every call the overloads that fit. Values that nobody knows the type of are "dyn",
// and fit everywhere.
//
// The rules are cel-go's, so that the same expressions are refused with the same words.
import type { Environment } from "./environment.js";
import { type Call, type Comprehension, type Expr, qualifiedName, type Select } from "./syntax/ast.js";
import type { Mistake } from "./syntax/source.js";
import { TypeBindings } from "./type-bindings.js";
import {
  boolType,
  type CelType,
  dynType,
  errorType,
  formatType,
  intType,
  isLessSpecific,
  isOptional,
  isSameType,
  listType,
  mapType,
  nullType,
  optionalType,
  paramType,
  typeType,
} from "./types.js";
import { typeOf } from "./values.js";

export function checkExpression(expr: Expr, environment: Environment): Mistake[] {
  const checker = new Checker(environment);
  checker.check(expr);
  checker.settle();
  return checker.mistakes;
}

const unwrap = (type: CelType): CelType => (isOptional(type) ? (type.params[0] as CelType) : type);

class Checker {
  readonly mistakes: Mistake[] = [];
  #bindings = new TypeBindings();
  #variables = 0;
  readonly #scopes: Map<string, CelType>[] = [];
  readonly #checked: Expr[] = [];

  constructor(private readonly environment: Environment) {}

  /** What is still open in the end may be anything. */
  settle(): void {
    for (const expr of this.#checked) expr.type = this.#bindings.resolve(expr.type as CelType, true);
  }

  check(expr: Expr): CelType {
    const type = this.#typeOf(expr);
    if (expr.type === undefined) this.#checked.push(expr);
    expr.type = type;
    return type;
  }

  #typeOf(expr: Expr): CelType {
    switch (expr.kind) {
      case "literal":
        return expr.value === null ? nullType : typeOf(expr.value);
      case "ident":
        return this.#name(expr.name) ?? this.#undeclared(expr, expr.name);
      case "select":
        return this.#select(expr);
      case "call":
        return expr.target === undefined ? this.#globalCall(expr) : this.#memberCall(expr, expr.target);
      case "list":
        return listType(this.#join(expr.elements) ?? this.#open());
      case "map": {
        const keys = this.#join(expr.entries.map(({ key }) => ({ value: key, isOptional: false })));
        const values = this.#join(expr.entries);
        return mapType(keys ?? this.#open(), values ?? this.#open());
      }
      case "struct":
        return this.#struct(expr);
      case "bind":
        return this.#scoped(new Map([[expr.name, this.check(expr.value)]]), () => this.check(expr.body));
      case "comprehension":
        return this.#comprehension(expr);
    }
  }

  #say(offset: number, message: string): void {
    this.mistakes.push({ offset, message });
  }

  #undeclared(expr: Expr, name: string): CelType {
    this.#say(expr.offset, `undeclared reference to '${name}' (in container '')`);
    return errorType;
  }

  #name(name: string): CelType | undefined {
    for (let i = this.#scopes.length - 1; i >= 0; i--) {
      const type = this.#scopes[i]?.get(name);
      if (type !== undefined) return type;
    }
    const variable = this.environment.variables.get(name);
    if (variable !== undefined) return variable;
    const type = this.environment.typeNamed(name);
    return type && typeType(type);
  }

  #scoped<T>(names: Map<string, CelType>, body: () => T): T {
    this.#scopes.push(names);
    try {
      return body();
    } finally {
      this.#scopes.pop();
    }
  }

  #open(): CelType {
    return paramType(`_var${this.#variables++}`);
  }

  #fits(wanted: CelType, given: CelType): boolean {
    const bound = this.#bindings.assign([wanted], [given]);
    if (bound !== undefined) this.#bindings = bound;
    return bound !== undefined;
  }

  #mismatch(offset: number, expected: CelType, found: CelType): void {
    this.#say(offset, `expected type '${formatType(expected)}' but found '${formatType(found)}'`);
  }

  #select(expr: Select): CelType {
    const name = qualifiedName(expr);
    const known = name === undefined ? undefined : this.#name(name);
    if (name !== undefined && known !== undefined) {
      expr.qualified = name;
      return known;
    }
    const operand = this.#bindings.resolve(this.check(expr.operand), false);
    const target = unwrap(operand);
    const field = this.#fieldType(expr, target);
    if (expr.isTest) return boolType;
    return this.#bindings.resolve(isOptional(operand) || expr.isOptional ? optionalType(field) : field, false);
  }

  #fieldType(expr: Select, target: CelType): CelType {
    switch (target.kind) {
      case "map":
        return target.params[1] as CelType;
      case "struct": {
        if (target.fields === undefined) return dynType;
        // Words that the language keeps for itself are fine behind a dot.
        const field = target.fields?.get(expr.field) ?? target.fields?.get(`__${expr.field}__`);
        if (field === undefined)
          this.mistakes.push({ offset: expr.offset, message: `undefined field '${expr.field}'`, undefinedField: expr.field });
        return field ?? errorType;
      }
      case "param":
        this.#fits(dynType, target);
        return dynType;
      default:
        if (target.kind !== "dyn" && target.kind !== "error")
          this.#say(expr.offset, `type '${formatType(target)}' does not support field selection`);
        return dynType;
    }
  }

  #globalCall(expr: Call): CelType {
    const args = expr.args.map((arg) => this.check(arg));
    return this.#resolve(expr, args, false);
  }

  #memberCall(expr: Call, target: Expr): CelType {
    const args = expr.args.map((arg) => this.check(arg));
    const prefix = qualifiedName(target);
    const name = prefix === undefined ? undefined : `${prefix}.${expr.name}`.replace(/^\./, "");
    if (name !== undefined && this.environment.overloads(name) !== undefined) {
      expr.name = name;
      expr.target = undefined;
      return this.#resolve(expr, args, false);
    }
    return this.#resolve(expr, [this.check(target), ...args], true);
  }

  #resolve(expr: Call, args: readonly CelType[], isMember: boolean): CelType {
    const overloads = this.environment.overloads(expr.name);
    if (overloads === undefined) return this.#undeclared(expr, expr.name);
    if (expr.name === "_&&_" || expr.name === "_||_") return this.#logic(expr, args);
    const found: string[] = [];
    let result: CelType | undefined;
    for (const overload of overloads) {
      if (overload.isMember !== isMember || overload.args.length !== args.length) continue;
      const fresh = new Map(overload.typeParams.map((name) => [name, this.#open()]));
      const wanted = overload.args.map((type) => replaceParams(type, fresh));
      const bound = this.#bindings.assign(args, wanted);
      if (bound === undefined) continue;
      this.#bindings = bound;
      found.push(overload.id);
      const type = bound.resolve(replaceParams(overload.result, fresh), false);
      if (result === undefined) result = type;
      else if (result.kind !== "dyn" && !isSameType(type, result)) result = dynType;
    }
    expr.overloads = found;
    if (result !== undefined) return result;
    const shown = args.map((type) => formatType(this.#bindings.resolve(type, true)));
    const signature = isMember ? `${shown[0]}.(${shown.slice(1).join(", ")})` : `(${shown.join(", ")})`;
    this.#say(expr.offset, `found no matching overload for '${expr.name}' applied to '${signature}'`);
    return errorType;
  }

  #logic(expr: Call, args: readonly CelType[]): CelType {
    expr.overloads = [expr.name === "_&&_" ? "logical_and" : "logical_or"];
    let isRight = true;
    for (const [i, type] of args.entries()) {
      if (this.#fits(type, boolType)) continue;
      this.#mismatch((expr.args[i] as Expr).offset, boolType, type);
      isRight = false;
    }
    return isRight ? boolType : errorType;
  }

  /** The common type of the elements of a literal; whether they may be mixed is seen to later. */
  #join(elements: readonly { readonly value: Expr; readonly isOptional: boolean }[]): CelType | undefined {
    let joined: CelType | undefined;
    for (const element of elements) {
      let type = this.check(element.value);
      if (element.isOptional) type = this.#unwrapGiven(element.value, type);
      if (joined === undefined) joined = type;
      else if (this.#fits(joined, type)) joined = isLessSpecific(joined, type) ? joined : type;
      else joined = dynType;
    }
    return joined;
  }

  #unwrapGiven(value: Expr, type: CelType): CelType {
    if (!isOptional(type) && type.kind !== "dyn") this.#mismatch(value.offset, optionalType(type), type);
    return unwrap(type);
  }

  #struct(expr: Expr & { kind: "struct" }): CelType {
    const type = this.environment.typeNamed(expr.name);
    if (type === undefined) this.#undeclared(expr, expr.name);
    else if (type.kind !== "struct") this.#say(expr.offset, `'${expr.name}' is not a message type`);
    for (const field of expr.fields) {
      let given = this.check(field.value);
      if (field.isOptional) given = this.#unwrapGiven(field.value, given);
      if (type?.kind !== "struct" || type.fields === undefined) continue;
      const declared = type.fields.get(field.name);
      if (declared === undefined) this.#say(field.offset, `undefined field '${field.name}'`);
      else if (!this.#fits(declared, given)) {
        const [wanted, found] = [formatType(declared), formatType(given)];
        this.#say(field.offset, `expected type of field '${field.name}' is '${wanted}' but provided type is '${found}'`);
      }
    }
    return type?.kind === "struct" ? type : errorType;
  }

  #comprehension(expr: Comprehension): CelType {
    const range = this.#bindings.resolve(this.check(expr.range), false);
    const accumulated = this.check(expr.init);
    const [first, second] = this.#elementTypes(expr, range);
    return this.#scoped(new Map([["@result", accumulated]]), () => {
      const names = new Map([[expr.variable, first]]);
      if (expr.variable2 !== undefined) names.set(expr.variable2, second);
      this.#scoped(names, () => {
        const condition = this.check(expr.condition);
        if (!this.#fits(boolType, condition)) this.#mismatch(expr.condition.offset, boolType, condition);
        const step = this.check(expr.step);
        if (!this.#fits(accumulated, step)) this.#mismatch(expr.step.offset, accumulated, step);
      });
      return this.#bindings.resolve(this.check(expr.result), false);
    });
  }

  #elementTypes({ range: expr, variable2 }: Comprehension, range: CelType): [CelType, CelType] {
    const [first = dynType, second = dynType] = range.params;
    switch (range.kind) {
      case "list":
        return variable2 === undefined ? [first, dynType] : [intType, first];
      case "map":
        return [first, second];
      case "dyn":
      case "error":
      case "param":
        this.#fits(dynType, range);
        return [dynType, dynType];
      default: {
        const shown = formatType(range);
        this.#say(expr.offset, `expression of type '${shown}' cannot be range of a comprehension (must be list, map, or dynamic)`);
        return [errorType, errorType];
      }
    }
  }
}

function replaceParams(type: CelType, by: ReadonlyMap<string, CelType>): CelType {
  if (type.kind === "param") return by.get(type.name) ?? type;
  return type.params.length === 0 ? type : { ...type, params: type.params.map((param) => replaceParams(param, by)) };
}
