// Parses a jq program into a filter.
import { attempt, binary, choose, combine, constant, descend, forEach, identity, pipe } from "./filters.js";
import { definitions, nativeFunction } from "./functions.js";
import { childOf, childrenOf, describe, type Filter, toText, type Value, valuesOf } from "./values.js";

/** From the lowest precedence to the highest. */
const levels = [
  /\|(?!=)/y,
  /,/y,
  /\/\/(?!=)/y,
  /(\/\/|[-+*/%|])?=(?!=)/y,
  /or\b/y,
  /and\b/y,
  /[=!]=|[<>]=?/y,
  /[-+](?!=)/y,
  /[*/%](?![=/])/y,
];
const afterComma = 2;
const identifier = /[A-Za-z_]\w*/y;
const variableName = /\$[A-Za-z_]\w*/y;

/** `args` are the arguments of a function that is defined in jq. */
export function compile(source: string, args: readonly Filter[] = []): Filter {
  return new Parser(source, args).program();
}

const indexBy = (target: Filter, key: Filter): Filter =>
  forEach(key, ({ value }, ...context) => forEach(target, (item) => [childOf(item, value)])(...context));

const variable =
  (name: string): Filter =>
  (_input, variables) => {
    const value = variables.get(name);
    if (value === undefined) throw new Error(`${name} is not defined`);
    return [{ value }];
  };

function slice(value: Value, from: Value, to: Value): Value {
  if (value !== null && typeof value !== "string" && !Array.isArray(value)) throw new Error(`Cannot slice ${describe(value)}`);
  return value?.slice(Number(from), to === null ? undefined : Number(to)) ?? null;
}

function objectOf(...parts: Value[]): Value {
  const entries: [string, Value][] = [];
  for (let key = parts.shift(); key !== undefined; key = parts.shift()) {
    if (typeof key !== "string") throw new Error(`Cannot use ${describe(key)} as object key`);
    entries.push([key, parts.shift() ?? null]);
  }
  return Object.fromEntries(entries);
}

class Parser {
  #at = 0;

  constructor(
    private readonly source: string,
    private readonly args: readonly Filter[],
  ) {}

  program(): Filter {
    if (this.#take(/$/y) !== undefined) return identity;
    return this.#until(/$/y);
  }

  #match(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#at;
    const text = pattern.exec(this.source)?.[0];
    this.#at += text?.length ?? 0;
    return text;
  }

  /** Skips spaces and comments first. */
  #take(pattern: RegExp): string | undefined {
    this.#match(/(\s|#.*)*/y);
    return this.#match(pattern);
  }

  #expect(pattern: RegExp): string {
    const text = this.#take(pattern);
    if (text !== undefined) return text;
    const rest = this.source.slice(this.#at, this.#at + 20);
    throw new Error(
      `syntax error, or syntax that this jq does not support, at ${rest === "" ? "the end of the filter" : JSON.stringify(rest)}`,
    );
  }

  #until(end: RegExp): Filter {
    const filter = this.#expression(0);
    this.#expect(end);
    return filter;
  }

  #expression(level: number): Filter {
    const pattern = levels[level];
    if (pattern === undefined) return this.#binding();
    let left = this.#expression(level + 1);
    for (let operator = this.#take(pattern); operator !== undefined; operator = this.#take(pattern))
      left = binary(operator, left, this.#expression(level + 1));
    return left;
  }

  #binding(): Filter {
    if (this.#take(/-/y)) return binary("-", constant(0), this.#postfix());
    const source = this.#postfix();
    if (!this.#take(/as\b/y)) return source;
    const name = this.#expect(variableName);
    this.#expect(/\|/y);
    const body = this.#expression(0);
    return forEach(source, ({ value }, input, variables) => body(input, new Map(variables).set(name, value)));
  }

  #postfix(): Filter {
    let filter = this.#term();
    for (let step = this.#step(); step !== undefined; step = this.#step()) {
      const [target, apply] = [filter, step];
      // "?" covers only its own step, so an error for one item does not end the others.
      filter = this.#take(/\?/y) ? forEach(target, (item, ...context) => attempt(apply(() => [item]))(...context)) : apply(target);
    }
    return filter;
  }

  #step(): ((target: Filter) => Filter) | undefined {
    const field = this.#take(/\.[A-Za-z_]\w*/y)?.slice(1);
    const key = field === undefined ? this.#take(/\."/y) && this.#string() : constant(field);
    if (key) return (target) => indexBy(target, key);
    if (!this.#take(/\.?\[/y)) return undefined;
    if (this.#take(/]/y)) return (target) => forEach(target, childrenOf);
    const from = this.#take(/(?=:)/y) === undefined ? this.#expression(0) : constant(0);
    if (this.#expect(/[:\]]/y) === "]") return (target) => indexBy(target, from);
    const to = this.#take(/]/y) ? constant(null) : this.#until(/]/y);
    return (target) => combine([target, from, to], slice);
  }

  #term(): Filter {
    const term = this.#primary();
    return this.#take(/\?/y) ? attempt(term) : term;
  }

  #primary(): Filter {
    const literal = this.#take(/\d+(\.\d+)?([eE][-+]?\d+)?|(true|false|null)\b/y);
    if (literal !== undefined) return constant(/^\d/.test(literal) ? Number(literal) : (JSON.parse(literal) as Value));
    if (this.#take(/\.\./y)) return descend;
    // The dot of a field stays for #step.
    if (this.#take(/(?=\.[A-Za-z_"])|\./y) !== undefined) return identity;
    if (this.#take(/"/y)) return this.#string();
    if (this.#take(/\(/y)) return this.#until(/\)/y);
    if (this.#take(/\{/y)) return this.#object();
    if (this.#take(/\[\s*]/y)) return constant([]);
    if (this.#take(/\[/y)) {
      const items = this.#until(/]/y);
      return (...context) => [{ value: valuesOf(items(...context)) }];
    }
    const name = this.#expect(/[$@]?[A-Za-z_]\w*/y);
    if (name.startsWith("$")) return variable(name);
    if (name === "if") return this.#conditional();
    if (name === "reduce") return this.#reduction();
    if (name === "try") return attempt(this.#postfix(), this.#take(/catch\b/y) ? this.#postfix() : undefined);
    return this.#call(name);
  }

  #call(name: string): Filter {
    const args: Filter[] = [];
    if (this.#take(/\(/y))
      do args.push(this.#expression(0));
      while (this.#expect(/[;)]/y) === ";");
    const signature = `${name}/${args.length}`;
    const definition = definitions[signature];
    const filter =
      definition === undefined ? (this.args[["f", "g"].indexOf(name)] ?? nativeFunction(signature, args)) : compile(definition, args);
    if (filter === undefined) throw new Error(`${signature} is not defined, or this jq does not support it`);
    return filter;
  }

  #conditional(): Filter {
    const [condition, then] = [this.#until(/then\b/y), this.#expression(0)];
    const word = this.#expect(/(elif|else|end)\b/y);
    return choose(condition, then, word === "elif" ? this.#conditional() : word === "else" ? this.#until(/end\b/y) : identity);
  }

  #reduction(): Filter {
    const source = this.#postfix();
    const [, name = ""] = [/as\b/y, variableName, /\(/y].map((pattern) => this.#expect(pattern));
    const [start, step] = [this.#until(/;/y), this.#until(/\)/y)];
    return forEach(start, ({ value }, input, variables) => {
      const next = (sum: Value, item: Value): Value => valuesOf(step({ value: sum }, new Map(variables).set(name, item))).at(-1) ?? null;
      return [{ value: valuesOf(source(input, variables)).reduce(next, value) }];
    });
  }

  /** After the opening quote. */
  #string(): Filter {
    const parts: Filter[] = [];
    for (;;) {
      const text = this.#match(/([^"\\]|\\[^(])*/y) ?? "";
      parts.push(constant(JSON.parse(`"${text.replaceAll("\n", "\\n").replaceAll("\t", "\\t")}"`) as Value));
      if (this.#expect(/"|\\\(/y) === '"') return combine(parts.reverse(), (...values) => values.reverse().map(toText).join(""));
      parts.push(this.#until(/\)/y));
    }
  }

  #object(): Filter {
    const parts: Filter[] = [];
    while (!this.#take(/}/y)) {
      if (parts.length > 0) this.#expect(/,/y);
      const name = this.#take(identifier) ?? this.#take(variableName) ?? this.#expect(/["(]/y);
      const key = name === '"' ? this.#string() : name === "(" ? this.#until(/\)/y) : constant(name.replace("$", ""));
      let value = name.startsWith("$") ? variable(name) : indexBy(identity, key);
      if (this.#take(/:/y)) {
        value = this.#expression(afterComma);
        while (this.#take(/\|/y)) value = pipe(value, this.#expression(afterComma));
      }
      parts.push(key, value);
    }
    return combine(parts, objectOf);
  }
}
