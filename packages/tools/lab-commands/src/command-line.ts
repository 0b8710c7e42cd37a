// Parses a command line and formats its help without Node.js. Results and messages are those of commander.
import type { CommandShape } from "./completion.js";
import type { ArgumentSyntax, CommandSyntax, OptionSyntax, Parser } from "./syntax.js";

export class UsageError extends Error {}

export interface CommandLine {
  readonly args: readonly unknown[];
  readonly options: Readonly<Record<string, unknown>>;
}

const flagsOf = ({ usage }: OptionSyntax): string[] => usage.replace(/ <.*/, "").split(", ");
const takesValue = ({ usage }: OptionSyntax): boolean => usage.endsWith(">");
const keyOf = (option: OptionSyntax): string =>
  (flagsOf(option).at(-1) ?? "").slice(2).replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());
const nameOf = ({ usage }: ArgumentSyntax): string => usage.replace(/[^\w-]/g, "");
const isVariadic = ({ usage }: ArgumentSyntax): boolean => usage.includes("...");

/** `words` follow the command's name. Throws UsageError. */
export function parseCommandLine(syntax: CommandSyntax, words: readonly string[]): CommandLine {
  const options: Record<string, unknown> = {};
  for (const option of syntax.options ?? []) if (option.default !== undefined) options[keyOf(option)] = option.default;
  const operands: string[] = [];
  const rest = [...words];
  for (let word = rest.shift(); word !== undefined && word !== "--"; word = rest.shift()) {
    const [, flag = word, attached] = /^(--[^=]+)=(.*)$/s.exec(word) ?? /^(-[^-])(.+)$/s.exec(word) ?? [];
    const option = syntax.options?.find((each) => flagsOf(each).includes(flag) && (attached === undefined || takesValue(each)));
    if (option !== undefined) options[keyOf(option)] = takesValue(option) ? readOption(option, attached ?? rest.shift()) : true;
    else if (syntax.allowsUnknownOptions || !/^-(?![\d.]*$)/.test(word)) operands.push(word);
    else throw new UsageError(`unknown option '${word}'`);
  }
  return { args: readArguments(syntax, [...operands, ...rest]), options };
}

function readOption({ usage, parse }: OptionSyntax, text: string | undefined): unknown {
  if (text === undefined) throw new UsageError(`option '${usage}' argument missing`);
  return readValue(parse, text, `option '${usage}' argument '${text}' is invalid.`);
}

function readArguments({ name, arguments: expected = [] }: CommandSyntax, operands: readonly string[]): unknown[] {
  const missing = expected[operands.length];
  if (missing?.usage.startsWith("<")) throw new UsageError(`missing required argument '${nameOf(missing)}'`);
  if (operands.length > expected.length && !expected.some(isVariadic))
    throw new UsageError(
      `too many arguments for '${name}'. Expected ${expected.length} argument${expected.length === 1 ? "" : "s"} but got ${operands.length}.`,
    );
  return expected.map((argument, index) => {
    if (isVariadic(argument)) return operands.slice(index);
    const text = operands[index];
    return text === undefined
      ? undefined
      : readValue(argument.parse, text, `command-argument value '${text}' is invalid for argument '${nameOf(argument)}'.`);
  });
}

function readValue(parse: Parser | undefined, text: string, problem: string): unknown {
  try {
    return parse === undefined ? text : parse(text);
  } catch (error) {
    throw new UsageError(`${problem} ${(error as Error).message}`);
  }
}

export function formatUsage(program: string, { name, arguments: expected = [] }: CommandSyntax): string {
  return ["Usage:", program, name, "[options]", ...expected.map(({ usage }) => usage)].join(" ");
}

export function formatHelp(program: string, syntax: CommandSyntax): string {
  const options: OptionSyntax[] = [...(syntax.options ?? []), { usage: "-h, --help", help: "display help for command" }];
  const rows = [
    ...(syntax.arguments ?? []).flatMap((argument) =>
      argument.help === undefined ? [] : [{ heading: "Arguments:", term: nameOf(argument), help: argument.help }],
    ),
    ...options.map(({ heading = "Options:", usage, help, default: value }) => ({
      heading,
      term: usage,
      help: value === undefined ? help : `${help} (default: ${JSON.stringify(value)})`,
    })),
  ];
  return `${formatUsage(program, syntax)}\n\n${syntax.description}\n\n${formatSections(rows)}`;
}

export function formatSections(rows: readonly { readonly heading: string; readonly term: string; readonly help: string }[]): string {
  const width = Math.max(...rows.map(({ term }) => term.length));
  const sections = new Map<string, string>();
  for (const { heading, term, help } of rows)
    sections.set(heading, `${sections.get(heading) ?? `${heading}\n`}  ${term.padEnd(width)}  ${help}\n`);
  return [...sections.values()].join("\n");
}

export function shapeOf({ name, options = [], arguments: expected = [] }: CommandSyntax): CommandShape {
  return {
    name,
    options: options.map((option) => ({ flags: flagsOf(option), takesValue: takesValue(option) })),
    commands: [],
    arguments: expected.map(nameOf),
  };
}
