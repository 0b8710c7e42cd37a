// The everyday subset of Go's text/template (pkg.go.dev/text/template).
import { isJSONObject, ownValue } from "@lenj/apimachinery";
import { quote } from "../cli/errors.js";
import { functions, isTrue } from "./go-functions.js";
import { formatValue } from "./json.js";
import { sortedEntries } from "./order.js";

/** The variables by name. The dot has the empty name. */
type Scope = Record<string, unknown>;
type Expression<T = unknown> = (scope: Scope) => T;

/** What a program other than kubectl adds. */
export interface Dialect {
  readonly functions?: typeof functions;
  /** The value of a field that the object lacks. It may throw. */
  missingField?(object: Readonly<Record<string, unknown>>, key: string): unknown;
}

export function compileGoTemplate(source: string, dialect: Dialect = {}): (value: unknown) => string {
  // Text is at the even positions, and actions are at the odd ones.
  const parts = source.split(/(?:\s*\{\{-\s|\{\{)((?:"(?:[^"\\]|\\.)*"|[^"])*?)(?:\s-\}\}\s*|\}\})/);
  const [body, closer] = compileBlock(parts, { ...dialect, functions: { ...functions, ...dialect.functions } });
  if (closer !== undefined) throw syntaxError(`unexpected {{${closer[0]}}}`);
  return (value) => body({ "": value, $: value });
}

const syntaxError = (problem: string): Error => new Error(`error parsing template: ${problem}`);

/** Consumes the parts up to the next {{else}} or {{end}}, and also returns the words of that action. */
function compileBlock(parts: string[], dialect: Dialect): [Expression<string>, closer?: string[]] {
  const nodes: Expression<string>[] = [];
  const body: Expression<string> = (scope) => nodes.map((node) => node(scope)).join("");
  for (;;) {
    const [text = "", action] = parts.splice(0, 2);
    if (text.includes("{{")) throw syntaxError("unclosed action");
    nodes.push(() => text);
    if (action === undefined) return [body];
    if (action.startsWith("/*")) continue;
    const words: string[] = action.match(/"(?:[^"\\]|\\.)*"|`[^`]*`|:=|\)[.\w]*|[a-z]\w*|[$.\w-]+|\S/g) ?? [];
    if (words[0] === "end" || words[0] === "else") return [body, words];
    if (/^(if|with|range)$/.test(words[0] ?? "")) nodes.push(compileControl(words, parts, dialect));
    else {
      const [names, value] = compileDeclaration(words, dialect);
      nodes.push((scope) => {
        const result = value(scope);
        for (const name of names) scope[name] = result;
        return names.length > 0 ? "" : formatValue(result ?? "<no value>");
      });
    }
  }
}

function compileControl([keyword, ...words]: string[], parts: string[], dialect: Dialect): Expression<string> {
  const [[elementName = "_", keyName = "_"], value] = compileDeclaration(words, dialect);
  const [body, closer] = compileBlock(parts, dialect);
  const [otherwise, end] =
    closer?.[0] !== "else"
      ? [() => "", closer]
      : closer[1]
        ? [compileControl(closer.slice(1), parts, dialect), ["end"]]
        : compileBlock(parts, dialect);
  if (end?.[0] !== "end") throw syntaxError(`{{${keyword}}} has no {{end}}`);
  return (scope) => {
    const result = value(scope);
    const enter = (element: unknown, key?: unknown): string =>
      body({ ...scope, [keyName]: key, [elementName]: element, ...(keyword !== "if" && { "": element }) });
    if (!isTrue(result)) return otherwise({ ...scope });
    if (keyword !== "range") return enter(result);
    if (Array.isArray(result)) return result.map(enter).join("");
    if (!isJSONObject(result)) throw new Error(`range can't iterate over ${formatValue(result)}`);
    return sortedEntries(result)
      .map(([key, element]) => enter(element, key))
      .join("");
  };
}

/** The declared variables are in reverse order. */
function compileDeclaration(words: string[], dialect: Dialect): [names: string[], value: Expression] {
  const names = words.splice(0, words.indexOf(":=") + 1).filter((word) => word.startsWith("$"));
  const value = compilePipeline(words, dialect);
  if (words.length > 0) throw syntaxError(`unexpected ${quote(words[0] ?? "")}`);
  return [names.reverse(), value];
}

/** Consumes the words up to a closing parenthesis. */
function compilePipeline(words: string[], dialect: Dialect, input?: Expression): Expression {
  const call = ownValue(dialect.functions ?? {}, words[0] ?? "");
  if (call !== undefined) words.shift();
  const operands: Expression[] = [];
  while (/^[^|)]/.test(words[0] ?? "")) operands.push(compileOperand(words, dialect));
  if (input !== undefined) operands.push(input);
  const [first, second] = operands;
  const command = call ? (scope: Scope) => call(...operands.map((operand) => operand(scope))) : second === undefined && first;
  if (!command) throw syntaxError("expected one value, or a function and its arguments");
  if (words[0] !== "|") return command;
  words.shift();
  return compilePipeline(words, dialect, command);
}

function compileOperand(words: string[], dialect: Dialect): Expression {
  const word = words.shift() ?? "";
  if (/^(".|true$|false$|-?\d)/.test(word)) return () => JSON.parse(word);
  if (word.startsWith("`")) return () => word.slice(1, -1);
  const inner = word === "(" ? compilePipeline(words, dialect) : undefined;
  const path = inner ? (words.shift() ?? "(") : word;
  if (!/^[$.)][\w.]*$/.test(path))
    throw syntaxError(
      `unexpected ${quote(path)}. The built-in templates have if, with, range, := and ${Object.keys(dialect.functions ?? {}).join(", ")}.`,
    );
  const [name = "", ...keys] = path.split(".");
  return (scope) => {
    if (!inner && !(name in scope)) throw syntaxError(`undefined variable ${quote(name)}`);
    return keys.filter(Boolean).reduce((value, key) => fieldOf(value, key, dialect), inner ? inner(scope) : scope[name]);
  };
}

function fieldOf(value: unknown, key: string, dialect: Dialect): unknown {
  if (isJSONObject(value)) return Object.hasOwn(value, key) ? value[key] : dialect.missingField?.(value, key);
  if (value !== undefined) throw new Error(`can't evaluate field ${key} in type interface {}`);
  return undefined;
}
