// Turns a user's JavaScript into a function. This guards against mistakes, and is no sandbox.
import { type Node, parse } from "acorn";
import { simple } from "acorn-walk";

export interface Guards {
  /** Called before each test of a `for` or `while` condition. */
  onIteration(): true;
  /** Is assigned the result of each top-level call statement, such as `main()`, whose rejection nothing else would handle. */
  result: unknown;
}

export type Script = (globals: object, guards: Guards) => Promise<unknown>;
export type Compiler = (source: string) => Script;

const fileName = "main.js";
/** The Function constructor puts two lines before the body (ECMA-262, CreateDynamicFunction). */
const linesBefore = 2;

/** Throws for a syntax error. */
export function compileScript(given: string): Script {
  const source = given.replace(/^\uFEFF?#!.*/, "");
  try {
    const body = addGuards(source);
    return new Function(
      "$globals",
      "$guards",
      `with ($globals) return (async () => { "use strict"; ${body}\n})();\n//# sourceURL=${fileName}`,
    ) as Script;
  } catch (cause) {
    throw new Error(/^\s*(import|export)\s/m.test(source) ? "a script cannot use import or export" : `${cause}`, { cause });
  }
}

/** Every line keeps its number. */
function addGuards(source: string): string {
  const program = parse(source, {
    ecmaVersion: "latest",
    allowAwaitOutsideFunction: true,
    allowReturnOutsideFunction: true,
    preserveParens: true,
  });
  const insertions: (readonly [at: number, text: string])[] = [];
  const guard = ({ test, body }: { readonly test?: Node | null | undefined; readonly body: Node }): void => {
    if (test) insertions.push([test.start, "$guards.onIteration(), "]);
    else insertions.push([body.start, "{ $guards.onIteration(); "], [body.end, " }"]);
  };
  simple(program, { WhileStatement: guard, DoWhileStatement: guard, ForStatement: guard });
  for (const statement of program.body)
    if (statement.type === "ExpressionStatement" && statement.expression.type === "CallExpression")
      insertions.push([statement.start, "$guards.result = "]);
  insertions.sort(([left], [right]) => left - right);
  const parts = insertions.map(([at, text], index) => source.slice(insertions[index - 1]?.[0] ?? 0, at) + text);
  return parts.join("") + source.slice(insertions.at(-1)?.[0] ?? 0);
}

/** With the line of the script, if the stack has it. */
export function describeError(error: unknown): string {
  const line = /(?:[ (@]main\.js|> Function):(\d+)/.exec((error as Error | undefined)?.stack ?? "")?.[1];
  return `${formatValue(error)}\n${line === undefined ? "" : `    at ${fileName}:${Number(line) - linesBefore}\n`}`;
}

export function formatValue(value: unknown): string {
  try {
    return typeof value === "object" && value !== null && !("stack" in value) ? JSON.stringify(value) : String(value);
  } catch {
    return "[object]"; // It is circular.
  }
}
