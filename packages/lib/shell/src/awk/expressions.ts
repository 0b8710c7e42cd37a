// Compiles awk's expressions to closures.
import { unescapeText } from "../utilities/utility.js";
import { isNumeric, isTrue, type Machine, toNumber, toRegExp, toText, type Value } from "./machine.js";

export interface Expression {
  (): Value;
  /** Present for a variable, a field or an array element. */
  readonly set?: (value: Value) => unknown;
  /** Of a regular expression literal or a variable. */
  readonly source?: string;
}

/** A slash after an operand divides. */
const token = /"(?:\\.|[^"\\])*"|(?<![\w)\]] *)\/(?:\\.|[^/\\])+\/|\d*\.\d+|\w+|&&|\|\||\+\+|--|!~|[-+*/<>=!]=|[^ \t]/g;
const levels = [/^\|\|$/, /^&&$/, /^!?~$/, /^([<>]=?|[=!]=)$/, /^(?!(in|else)$)[\w"$(]/, /^[-+]$/, /^[*/%]$/];
const concatenationLevel = 4;

const patternOf = (expression: Expression): Value => (expression.set ? undefined : expression.source) ?? expression();

function apply(operator: string, left: Expression, right: Expression): Value {
  if (operator === "||") return Number(isTrue(left()) || isTrue(right()));
  if (operator === "&&") return Number(isTrue(left()) && isTrue(right()));
  if (operator.endsWith("~")) return Number(toRegExp(patternOf(right)).test(toText(left())) === (operator === "~"));
  const [first, second] = [left(), right()];
  if (operator === "") return toText(first) + toText(second);
  const [x, y] = [toNumber(first), toNumber(second)];
  const result = { "+": x + y, "-": x - y, "*": x * y, "/": x / y, "%": x % y }[operator];
  if (result !== undefined) return result;
  const [a, b] = isNumeric(first) && isNumeric(second) ? [x, y] : [toText(first), toText(second)];
  return Number(operator === "!=" ? a !== b : operator.includes(a < b ? "<" : a > b ? ">" : "="));
}

export class Expressions {
  protected readonly tokens: string[];
  /** In the arguments of print, > would redirect. */
  protected isPrinting = false;

  constructor(
    program: string,
    protected readonly machine: Machine,
  ) {
    this.tokens = program.match(token) ?? [];
  }

  protected take(expected: string | RegExp): string | undefined {
    const [next = ""] = this.tokens;
    return (typeof expected === "string" ? next === expected : expected.test(next)) ? this.tokens.shift() : undefined;
  }

  protected unexpected(text = this.tokens[0] ?? "the end"): never {
    throw new Error(`syntax error at ${text}, or this awk does not support it`);
  }

  protected closedBy<T>(closing: string, value: T): T {
    return this.take(closing) ? value : this.unexpected();
  }

  protected list(): Expression[] {
    return [this.expression(), ...(this.take(",") ? this.list() : [])];
  }

  protected expression(): Expression {
    const left = this.#binary(0);
    if (this.take("?")) {
      const [yes, no] = [this.closedBy(":", this.expression()), this.expression()];
      return () => (isTrue(left()) ? yes : no)();
    }
    const operator = this.take(/^[-+*/]?=$/)?.slice(0, -1);
    return operator === undefined ? left : this.#assignment(left, operator, this.expression());
  }

  protected field(index: Expression): Expression {
    const { machine } = this;
    const set = (value: Value): void => machine.setField(toNumber(index()), toText(value));
    return Object.assign(() => machine.fields[toNumber(index())] ?? "", { set });
  }

  #assignment(target: Expression, operator: string, right: Expression): Expression {
    const set = target.set ?? this.unexpected();
    return () => {
      const value = operator === "" ? right() : apply(operator, target, right);
      set(value);
      return value;
    };
  }

  #binary(level: number): Expression {
    const operators = levels[level];
    if (operators === undefined) return this.#unary();
    let result = this.#binary(level + 1);
    while (operators.test(this.tokens[0] ?? "")) {
      const operator = level === concatenationLevel ? "" : (this.tokens.shift() ?? "");
      if (operator === ">" && this.isPrinting) this.unexpected(operator);
      const [left, right] = [result, this.#binary(level + 1)];
      result = () => apply(operator, left, right);
    }
    return result;
  }

  #unary(): Expression {
    const prefix = this.take(/^([-!]|\+\+)$/);
    const operand = prefix ? this.#unary() : this.#primary();
    if (prefix === "++") return this.#assignment(operand, "+", () => 1);
    if (prefix) return () => (prefix === "!" ? Number(!isTrue(operand())) : -toNumber(operand()));
    const step = { "++": 1, "--": -1 }[this.take(/^(\+\+|--)$/) ?? ""];
    if (step === undefined) return operand;
    const increment = this.#assignment(operand, "+", () => step);
    return () => toNumber(increment()) - step;
  }

  #primary(): Expression {
    const { machine } = this;
    const text = this.take(/^(?!(getline|while|do|delete|function)$)([\w"$(]|[./].)/) ?? this.unexpected();
    const source = text.slice(1, -1);
    if (text === "$") return this.field(this.#primary());
    if (text === "(") return this.#parenthesized()[0] as Expression;
    if (/^[\d.]/.test(text)) return () => Number(text);
    if (text.startsWith('"')) return () => unescapeText(source).replaceAll('\\"', '"');
    if (text.startsWith("/")) return Object.assign(() => Number(toRegExp(source).test(toText(machine.fields[0]))), { source });
    if (this.take("(")) return this.#call(text, this.#parenthesized());
    if (text === "length") return this.#call(text, []);
    const [table, key] = this.take("[") ? [machine.array(text), this.closedBy("]", this.expression())] : [machine.variables, () => text];
    return Object.assign(() => table.get(toText(key())), { source: text, set: (value: Value) => table.set(toText(key()), value) });
  }

  #parenthesized(): Expression[] {
    const { isPrinting } = this;
    this.isPrinting = false;
    const items = this.closedBy(")", this.list());
    this.isPrinting = isPrinting;
    return items;
  }

  #call(name: string, args: readonly Expression[]): Expression {
    const line = this.field(() => 0);
    const [first = line, second = line, third] = args;
    const text = (): string => toText(first());
    const substitute = (flags: string) => (): Value => {
      const target = third ?? line;
      let count = 0;
      const replaced = toText(target()).replace(toRegExp(patternOf(first), flags), (match) => {
        count += 1;
        return toText(second()).split("&").join(match);
      });
      if (count > 0) target.set?.(replaced);
      return count;
    };
    const functions: Record<string, Expression> = {
      length: () => text().length,
      int: () => Math.trunc(toNumber(first())),
      tolower: () => text().toLowerCase(),
      toupper: () => text().toUpperCase(),
      index: () => text().indexOf(toText(second())) + 1,
      substr: () =>
        text()
          .slice(Math.max(0, toNumber(second()) - 1))
          .slice(0, third && toNumber(third())),
      sub: substitute(""),
      gsub: substitute("g"),
      split: () => {
        const [pieces, array] = [this.machine.split(text(), third && toText(patternOf(third))), this.machine.array(second.source ?? "")];
        array.clear();
        for (const piece of pieces) array.set(`${array.size + 1}`, piece);
        return array.size;
      },
    };
    return functions[name] ?? this.unexpected(name);
  }
}
