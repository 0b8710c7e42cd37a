// What the utilities share: options, input files and POSIX regular expressions.
import { messageOf } from "@lenj/base";
import { resolvePath } from "../files.js";
import { LineReader } from "../pipe.js";
import { type Command, inputOf, type Process } from "../process.js";

export interface Invocation extends Process {
  /** The values of each option that was given, by its letter. */
  readonly options: ReadonlyMap<string, readonly string[]>;
  readonly operands: readonly string[];
}

const longOptions: Readonly<Record<string, string>> = { "--decode": "-d", "--ignore-case": "-i", "--wrap": "-w" };

/** `letters` is an option string as for getopt. With "n:", -5 means -n 5. A result that is no number means exit code 0. */
export function utility(letters: string, run: (invocation: Invocation) => unknown): Command {
  return async (caller) => {
    const result = await run({ ...caller, stdout: (text) => void caller.stdout(text), ...parseOptions(letters, [...caller.args]) });
    return typeof result === "number" ? result : 0;
  };
}

/** For a utility whose exit code 1 is a result, and not an error. */
export function withFailureCode(name: string, code: number, command: Command): Command {
  return async (caller) => {
    try {
      return await command(caller);
    } catch (error) {
      caller.signal.throwIfAborted();
      caller.stderr(`${name}: ${messageOf(error)}\n`);
      return code;
    }
  };
}

function parseOptions(letters: string, args: string[]): Pick<Invocation, "options" | "operands"> {
  const options = new Map<string, string[]>();
  const operands: string[] = [];
  for (let arg = args.shift(); arg !== undefined && arg !== "--"; arg = args.shift()) {
    if (!/^-./.test(arg)) {
      operands.push(arg);
      continue;
    }
    // Output has no colors and no buffer.
    if (/^--(colou?r|line-buffered)\b/.test(arg)) continue;
    const short = arg.replace(/^(--[\w-]+)=?/, (whole, name: string) => longOptions[name] ?? whole);
    const option = short.replace(/^-(?=\d)/, letters.includes("n:") ? "-n" : letters.includes("C:") ? "-C" : "-");
    const [letter, rest] = [option.charAt(1), option.slice(2)];
    if (!letters.includes(letter)) throw new Error(`option ${arg} is not supported`);
    const takesValue = letters.includes(`${letter}:`);
    const value = takesValue ? rest || args.shift() : "";
    if (value === undefined) throw new Error(`option ${arg} requires an argument`);
    if (!takesValue && rest !== "") args.unshift(`-${rest}`);
    options.set(letter, [...(options.get(letter) ?? []), value]);
  }
  return { options, operands: [...operands, ...args] };
}

export function parseInteger(text: string | undefined): number {
  if (!/^\s*[-+]?\d+\s*$/.test(text ?? "")) throw new Error(`invalid number: '${text ?? ""}'`);
  return Number(text);
}

/** The contents of the files, or standard input if there is none. */
export async function* contentsOf({ files, cwd, stdin, operands }: Invocation, paths = operands): AsyncIterable<string> {
  for (const path of paths.length === 0 ? ["-"] : paths)
    if (path !== "/dev/null") yield* path === "-" ? stdin : inputOf(files.read(resolvePath(cwd, path)));
}

/** Without their newlines. */
export async function* linesOf(invocation: Invocation, paths = invocation.operands): AsyncIterable<string> {
  for await (const line of new LineReader(contentsOf(invocation, paths)).lines()) yield line.replace(/\n$/, "");
}

export const formatLines = (lines: readonly unknown[]): string => lines.map((line) => `${line}\n`).join("");

const escapes: Readonly<Record<string, string>> = { n: "\n", t: "\t", r: "\r", "\\": "\\" };

export const unescapeText = (text: string): string =>
  text.replace(/\\([ntr\\]|[0-7]{1,3})/g, (_, code: string) => escapes[code] ?? String.fromCharCode(Number.parseInt(code, 8)));

const classes: Readonly<Record<string, string>> = {
  alnum: "0-9A-Za-z",
  alpha: "A-Za-z",
  blank: " \t",
  cntrl: "\x00-\x1f\x7f",
  digit: "0-9",
  graph: "!-~",
  lower: "a-z",
  print: " -~",
  punct: "!-/:-@[-`{-~",
  space: " \t-\r",
  upper: "A-Z",
  xdigit: "0-9A-Fa-f",
};

export const expandClasses = (text: string): string => text.replace(/\[:(\w+):\]/g, (whole, name: string) => classes[name] ?? whole);

/** `awk` is extended, with escapes in brackets. */
type Dialect = "basic" | "extended" | "awk";

/** Throws for what JavaScript would read differently. */
function translateBracket(token: string, dialect: Dialect): string {
  const members = token.slice(1, -1).replace(/^(\^?)\]|\\(.?)/gs, (whole, negation: string | undefined, escaped: string) => {
    if (negation !== undefined) return `${negation}\\]`;
    if (/[ntr]/.test(escaped)) return whole;
    if (dialect !== "awk") return `\\\\${escaped === "\\" ? "" : escaped}`;
    if (/[a-z]/i.test(escaped)) throw new Error("unsupported escape");
    return whole;
  });
  const expanded = expandClasses(members);
  if (/\[([:=.]).+\1\]|^:\w+:$/.test(expanded)) throw new Error("unsupported class");
  return `[${expanded}]`;
}

/** From POSIX's syntax, with GNU's additions, to JavaScript's. Source: POSIX, chapter 9. */
function translateRegExp(pattern: string, dialect: Dialect): string {
  const tokens = pattern.match(/\[\^?\]?(?:\[:\w+:\]|[^\]])*\]|\\?./gs) ?? [];
  const translate = (token: string, index: number): string => {
    if (token.startsWith("[") && token.length > 1) return translateBracket(token, dialect);
    // Perl's escapes and groups, and GNU's additions that JavaScript lacks.
    const isForeignEscape = /^\\[a-zA-Z`']$/.test(token) && !/[wWsSbBntrfvx]/.test(token);
    const isForeignQuantifier = dialect !== "basic" && token === "?" && ["(", "*", "+"].includes(tokens[index - 1] ?? "");
    if (isForeignEscape || isForeignQuantifier) throw new Error("unsupported syntax");
    if (token === "\\<" || token === "\\>") return token === "\\<" ? "\\b(?=\\w)" : "\\b(?<=\\w)";
    if (dialect !== "basic") return token;
    // In a basic expression, a backslash gives these characters their special meaning. Others have it only in some places.
    if (/^\\[(){}|+?]$/.test(token)) return token.slice(1);
    const isFirst = [undefined, "\\(", "\\|"].includes(tokens[index - 1]);
    const isLast = [undefined, "\\)", "\\|"].includes(tokens[index + 1]);
    const isLiteral = { "^": !isFirst, $: !isLast, "*": isFirst || (index === 1 && tokens[0] === "^") }[token] ?? /^[(){}|+?]$/.test(token);
    return isLiteral ? `\\${token}` : token;
  };
  // `{,n}` is GNU's `{0,n}`.
  return tokens
    .map(translate)
    .map((token, index, all) => (token === "{" && all[index + 1] === "," ? "{0" : token))
    .join("");
}

export function compileRegExp(pattern: string, dialect: Dialect, flags: string): RegExp {
  try {
    return new RegExp(translateRegExp(pattern, dialect), flags);
  } catch {
    throw new Error(`invalid or unsupported regular expression: ${pattern}`);
  }
}
