// Turns a user's JavaScript into a function. This guards against mistakes, and is no sandbox.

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

const comment = /\/\/.*|\/\*[\s\S]*?\*\//;
const text = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\[\s\S]|[^`\\])*`/;
const regExp = /(?<=[=(,:!&|?]\s*)\/(?:\\.|[^/\\\n])+\//;
const structure = /(?<![\w$.#])(?:while|for)\s*\(|;(?:\s*(?=;))?|[(){}]/;
const statementStart = /(?<=(?:^|[;}]|[\w)\]"'`][ \t\r]*\n|\/\/.*\n)\s*)/;
const keyword = /(?:if|else|for|while|switch|catch|function|async|return|throw)\b/;
const call = new RegExp(String.raw`(?<call>(?=[\w$(])${statementStart.source}(?:\(async\b|(?!${keyword.source})[\w$][\w$.]*\())`);
const token = new RegExp([comment, text, regExp, call, structure].map(({ source }) => source).join("|"), "g");

/** Throws for a syntax error. */
export function compileScript(given: string): Script {
  const source = given.replace(/^\uFEFF?#!.*/, "");
  let problem: unknown;
  // The guards are placed without a parser. A script whose syntax they break runs without them.
  for (const body of [addGuards(source), source]) {
    try {
      return new Function(
        "$globals",
        "$guards",
        `with ($globals) return (async () => { "use strict"; ${body}\n})();\n//# sourceURL=${fileName}`,
      ) as Script;
    } catch (error) {
      problem = error;
    }
  }
  throw new Error(/^\s*(import|export)\s/m.test(source) ? "a script cannot use import or export" : `${problem}`, { cause: problem });
}

function addGuards(source: string): string {
  const open: string[] = [];
  return source.replace(token, (found, callee: string | undefined, at: number) => {
    if (callee !== undefined) return open.push("(") === 1 ? `$guards.result = ${found}` : found;
    if (found === ")" || found === "}") open.pop();
    else if (/^(while|for|[({])/.test(found)) open.push(found);
    if (found.startsWith("while")) return `${found}$guards.onIteration(), `;
    if (!found.startsWith(";") || !open.at(-1)?.startsWith("for")) return found;
    open[open.length - 1] = "(";
    return source[at + found.length] === ";" ? `${found}$guards.onIteration()` : `${found}$guards.onIteration(), `;
  });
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
