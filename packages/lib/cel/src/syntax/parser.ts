// Tokens -> expressions, with macros replaced by what they stand for. Mistakes are told in the words of upstream's generated parser
// as far as people meet them: what was found, and what could stand there.
import { uint64 } from "../numbers.js";
import type { Call, Expr } from "./ast.js";
import { literalText, type Token, tokenize } from "./lexer.js";
import { expandMacro, MacroError } from "./macros.js";
import { compileError, type Mistake } from "./source.js";

/** Longer expressions are refused; those in objects are shorter by far. */
const charactersMax = 100_000;
const depthMax = 250;

const reserved: ReadonlySet<string> = new Set(
  "as break const continue else false for function if import in let loop package namespace null return true var void while".split(" "),
);

/** What may stand at the start of an expression, with what else may stand there. */
function starts(...others: readonly string[]): string {
  const signs = ["[", "]", "{", "}", "(", ".", ",", "-", "!", "?"].filter((sign) => "[{(.-!".includes(sign) || others.includes(sign));
  return `{${signs.map((sign) => `'${sign}'`).join(", ")}, 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}`;
}

const startsExpression = starts();

const relations: Readonly<Record<string, string>> = {
  "<": "_<_",
  "<=": "_<=_",
  ">=": "_>=_",
  ">": "_>_",
  "==": "_==_",
  "!=": "_!=_",
  in: "@in",
};
const products: Readonly<Record<string, string>> = { "*": "_*_", "/": "_/_", "%": "_%_" };
const sums: Readonly<Record<string, string>> = { "+": "_+_", "-": "_-_" };

/** Throws CelCompileError with every mistake. */
export function parseExpression(source: string, hasBindings: boolean): Expr {
  const mistakes: Mistake[] = [];
  if (source.length > charactersMax) {
    const message = `expression code point size exceeds limit: size: ${[...source].length}, limit ${charactersMax}`;
    throw compileError(source, [{ offset: -1, message }]);
  }
  const tokens = tokenize(source, mistakes);
  let expr: Expr | undefined;
  try {
    expr = new Parser(tokens, mistakes, hasBindings).whole();
  } catch (error) {
    if (!(error instanceof SyntaxStop)) throw error;
    mistakes.push(error.mistake);
  }
  if (expr === undefined || mistakes.length > 0) throw compileError(source, mistakes);
  return expr;
}

/** The text cannot be read any further. */
class SyntaxStop extends Error {
  constructor(readonly mistake: Mistake) {
    super(mistake.message);
  }
}

class Parser {
  #at = 0;
  #depth = 0;

  constructor(
    private readonly tokens: readonly Token[],
    private readonly mistakes: Mistake[],
    private readonly hasBindings: boolean,
  ) {}

  whole(): Expr {
    const expr = this.#expr();
    const next = this.#peek();
    if (next.kind === "end") return expr;
    const isExtra = this.tokens[this.#at + 1]?.kind === "end";
    const what = isExtra ? `extraneous input '${next.text}' expecting <EOF>` : `mismatched input '${next.text}' expecting <EOF>`;
    throw this.#stop(next, what);
  }

  #peek(): Token {
    return this.tokens[this.#at] as Token;
  }

  #next(): Token {
    const token = this.#peek();
    if (token.kind !== "end") this.#at++;
    return token;
  }

  #is(text: string): boolean {
    const token = this.#peek();
    return token.text === text && (token.kind === "operator" || (text === "in" && token.kind === "identifier"));
  }

  #accept(text: string): Token | undefined {
    return this.#is(text) ? this.#next() : undefined;
  }

  /** One token too many, or a bracket that was not closed, is noted, and the rest is read all the same. */
  #expect(text: string, alternatives?: string): Token {
    const found = this.#accept(text);
    if (found !== undefined) return found;
    const token = this.#peek();
    const after = this.tokens[this.#at + 1];
    if (after?.kind === "operator" && after.text === text) {
      this.mistakes.push(this.#stop(token, `extraneous input '${token.text}' expecting ${alternatives ?? `'${text}'`}`).mistake);
      this.#at++;
      return this.#next();
    }
    if (alternatives !== undefined || !")]".includes(text) || token.kind !== "end") return this.#fail(alternatives ?? `'${text}'`);
    this.mistakes.push(this.#stop(token, `missing '${text}' at '${token.text}'`).mistake);
    return token;
  }

  #fail(expected: string): never {
    throw this.#stop(this.#peek(), `mismatched input '${this.#peek().text}' expecting ${expected}`);
  }

  #stop(token: Token, message: string): SyntaxStop {
    return new SyntaxStop({ offset: token.offset, message: `Syntax error: ${message}` });
  }

  #expr(): Expr {
    if (++this.#depth > depthMax) throw new SyntaxStop({ offset: -1, message: `expression recursion limit exceeded: ${depthMax}` });
    const condition = this.#logic("||", "_||_", () => this.#logic("&&", "_&&_", () => this.#relation()));
    const question = this.#accept("?");
    let expr = condition;
    if (question !== undefined) {
      const then = this.#logic("||", "_||_", () => this.#logic("&&", "_&&_", () => this.#relation()));
      this.#expect(":");
      expr = call(question, "_?_:_", [condition, then, this.#expr()]);
    }
    this.#depth--;
    return expr;
  }

  /** Chains of && and || become balanced trees: estimates of cost depend on their shape. */
  #logic(operator: string, name: string, operand: () => Expr): Expr {
    const terms = [operand()];
    const operators: Token[] = [];
    for (let token = this.#accept(operator); token !== undefined; token = this.#accept(operator)) {
      operators.push(token);
      terms.push(operand());
    }
    const balance = (low: number, high: number): Expr => {
      const middle = (low + high + 1) >> 1;
      const left = middle === low ? (terms[middle] as Expr) : balance(low, middle - 1);
      const right = middle === high ? (terms[middle + 1] as Expr) : balance(middle + 1, high);
      return call(operators[middle] as Token, name, [left, right]);
    };
    return operators.length === 0 ? (terms[0] as Expr) : balance(0, operators.length - 1);
  }

  #relation(): Expr {
    return this.#chain(relations, () => this.#chain(sums, () => this.#chain(products, () => this.#unary())));
  }

  #chain(operators: Readonly<Record<string, string>>, operand: () => Expr): Expr {
    let left = operand();
    for (let length = 1; ; length++) {
      const token = this.#peek();
      const name = token.kind === "operator" || token.text === "in" ? operators[token.text] : undefined;
      if (name === undefined) return left;
      if (length >= depthMax) throw new SyntaxStop({ offset: -1, message: "max recursion depth exceeded" });
      this.#next();
      left = call(token, name, [left, operand()]);
    }
  }

  #unary(): Expr {
    const first = this.#peek();
    const isSigned = this.#is("-") && ["int", "float"].includes((this.tokens[this.#at + 1] as Token).kind);
    if (isSigned || !(this.#is("!") || this.#is("-"))) return this.#member();
    let count = 0;
    while (this.#accept(first.text) !== undefined) count++;
    const operand = this.#member();
    return count % 2 === 0 ? operand : call(first, first.text === "!" ? "!_" : "-_", [operand]);
  }

  #member(): Expr {
    let expr = this.#primary();
    for (;;) {
      const token = this.#peek();
      if (this.#accept(".") !== undefined) expr = this.#dot(expr, token);
      else if (this.#accept("[") !== undefined) {
        const isOptional = this.#accept("?") !== undefined;
        if (this.#peek().kind === "end") this.#fail(isOptional ? startsExpression : starts("?"));
        const index = this.#expr();
        this.#expect("]");
        expr = call(token, isOptional ? "_[?_]" : "_[_]", [expr, index]);
      } else return expr;
    }
  }

  #dot(operand: Expr, dot: Token): Expr {
    const isOptional = this.#accept("?") !== undefined;
    const name = this.#peek();
    if ((name.kind !== "identifier" && name.kind !== "escaped") || ["true", "false", "null", "in"].includes(name.text)) {
      if (isOptional) this.#fail("{IDENTIFIER, ESC_IDENTIFIER}");
      throw this.#stop(name, `no viable alternative at input '.${name.kind === "end" ? "" : name.text}'`);
    }
    this.#next();
    if (name.kind === "escaped") {
      this.mistakes.push({ offset: name.offset, message: "unsupported syntax: '`'" });
      return { kind: "select", offset: dot.offset, operand, field: name.text.slice(1, -1), isTest: false, isOptional };
    }
    const open = isOptional ? undefined : this.#accept("(");
    if (open === undefined) return { kind: "select", offset: dot.offset, operand, field: name.text, isTest: false, isOptional };
    return this.#expand({ kind: "call", offset: open.offset, name: name.text, target: operand, args: this.#arguments() });
  }

  #arguments(): Expr[] {
    const args: Expr[] = [];
    if (this.#accept(")") !== undefined) return args;
    do args.push(this.#expr());
    while (this.#accept(",") !== undefined);
    this.#expect(")");
    return args;
  }

  #expand(node: Call): Expr {
    try {
      return expandMacro(node, this.hasBindings) ?? node;
    } catch (error) {
      if (!(error instanceof MacroError)) throw error;
      this.mistakes.push({ offset: error.offset, message: error.message });
      return node;
    }
  }

  #primary(): Expr {
    const [first, second] = this.tokens.slice(this.#at, this.#at + 2);
    if (first !== undefined && second !== undefined && !canStart(first) && canStart(second)) {
      this.mistakes.push(this.#stop(first, `extraneous input '${first.text}' expecting ${startsExpression}`).mistake);
      this.#at++;
    }
    const token = this.#next();
    if (token.kind === "operator") return this.#bracketed(token);
    if (token.kind === "identifier") return this.#name(token, "");
    if (token.kind === "end" || token.kind === "escaped") {
      throw this.#stop(token, `mismatched input '${token.text}' expecting ${startsExpression}`);
    }
    return this.#literal(token, "");
  }

  #bracketed(token: Token): Expr {
    const { offset } = token;
    if (token.text === "-" && ["int", "float"].includes(this.#peek().kind)) return this.#literal(this.#next(), "-", offset);
    if (token.text === "." && this.#peek().kind === "identifier") return this.#name(this.#next(), ".");
    if (token.text === "(") {
      const expr = this.#expr();
      this.#expect(")");
      return expr;
    }
    if (token.text === "[")
      return {
        kind: "list",
        offset,
        elements: this.#items("]", () => ({ isOptional: this.#accept("?") !== undefined, value: this.#expr() })),
      };
    if (token.text === "{") return { kind: "map", offset, entries: this.#items("}", () => this.#entry()) };
    throw this.#stop(token, `mismatched input '${token.text}' expecting ${startsExpression}`);
  }

  #items<T>(close: string, read: () => T): T[] {
    const items: T[] = [];
    if (this.#is(",") && this.tokens[this.#at + 1]?.text === close) this.#next();
    while (this.#accept(close) === undefined) {
      if (this.#peek().kind === "end") this.#fail(starts(close, "?", ...(items.length === 0 ? [","] : [])));
      items.push(read());
      if (this.#accept(",") === undefined) {
        this.#expect(close, `{'${close}', ','}`);
        break;
      }
    }
    return items;
  }

  #entry(): { offset: number; isOptional: boolean; key: Expr; value: Expr } {
    const isOptional = this.#accept("?") !== undefined;
    const key = this.#expr();
    const { offset } = this.#expect(":");
    return { offset, isOptional, key, value: this.#expr() };
  }

  #name(token: Token, dot: string): Expr {
    const { text, offset } = token;
    if (dot === "" && text === "null") return { kind: "literal", offset, value: null };
    if (dot === "" && (text === "true" || text === "false")) return { kind: "literal", offset, value: text === "true" };
    if (text === "in") throw this.#stop(token, `mismatched input 'in' expecting ${startsExpression}`);
    const message = this.#messageName(token);
    if (message !== undefined) return this.#message(message);
    if (reserved.has(text)) this.mistakes.push({ offset, message: `reserved identifier: ${text}` });
    const open = this.#accept("(");
    if (open === undefined) return { kind: "ident", offset, name: text };
    return this.#expand({ kind: "call", offset: open.offset, name: text, target: undefined, args: this.#arguments() });
  }

  /** `a.b.C{…}`: names up to an opening brace. */
  #messageName(first: Token): string | undefined {
    let at = this.#at;
    let name = first.text;
    while (this.tokens[at]?.text === "." && this.tokens[at + 1]?.kind === "identifier") {
      name += `.${this.tokens[at + 1]?.text}`;
      at += 2;
    }
    const brace = this.tokens[at];
    if (brace?.text !== "{" || brace.kind !== "operator") return undefined;
    this.#at = at;
    return name;
  }

  #message(name: string): Expr {
    const { offset } = this.#next();
    const fields = this.#items("}", () => {
      const isOptional = this.#accept("?") !== undefined;
      const field = this.#next();
      if (field.kind !== "identifier") throw this.#stop(field, `mismatched input '${field.text}' expecting IDENTIFIER`);
      return { isOptional, name: field.text, offset: this.#expect(":").offset, value: this.#expr() };
    });
    return { kind: "struct", offset, name, fields };
  }

  #literal(token: Token, sign: string, offset = token.offset): Expr {
    const text = sign + token.text;
    const wrong = (message: string): Expr => {
      this.mistakes.push({ offset, message });
      return { kind: "literal", offset, value: null };
    };
    if (token.kind === "float") {
      const value = Number(text);
      return Number.isFinite(value) ? { kind: "literal", offset, value } : wrong("invalid double literal");
    }
    if (token.kind === "int") {
      const value = sign === "" ? BigInt(token.text) : -BigInt(token.text);
      return BigInt.asIntN(64, value) === value ? { kind: "literal", offset, value } : wrong("invalid int literal");
    }
    if (token.kind === "uint") {
      const value = BigInt(token.text.slice(0, -1));
      return BigInt.asUintN(64, value) === value ? { kind: "literal", offset, value: uint64(value) } : wrong("invalid uint literal");
    }
    try {
      return { kind: "literal", offset, value: literalText(token) };
    } catch (error) {
      return wrong((error as Error).message);
    }
  }
}

function canStart({ kind, text }: Token): boolean {
  return kind === "operator" ? "[{(.-!".includes(text) : kind !== "end" && kind !== "escaped" && text !== "in";
}

function call(token: Token, name: string, args: Expr[]): Call {
  return { kind: "call", offset: token.offset, name, target: undefined, args };
}
