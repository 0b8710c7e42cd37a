// The command line of `lenj learn`. The CLI derives its help and completion from this table.
import { suggest } from "@lenj/lab";

interface Subcommand {
  /** "<required>" or "[optional]". */
  readonly argument?: string;
  readonly summary: string;
  readonly option?: { readonly flag: string; readonly value: string; readonly help: string };
}

export type Verb = "list" | "start" | "show" | "check" | "hint" | "solution" | "reset" | "test";

const seed = { flag: "--seed", value: "<number>", help: "seed that chooses an incident's names, ports and nodes (default: random)" };

export const subcommands: Readonly<Record<Verb, Subcommand>> = {
  list: { summary: "list the lessons and incidents" },
  start: { argument: "<name-or-file>", summary: "set up a lesson or incident in its own namespace; resets the current one", option: seed },
  show: { argument: "[name-or-file]", summary: "print a lesson or incident (default: the current one)" },
  check: {
    argument: "[exercise]",
    summary: "check the exercises or the repair; exits with 1 if a check fails",
    option: {
      flag: "--wait",
      value: "<duration>",
      help: "repeat a failing check for up to this time (default: up to 30s, while pods are starting)",
    },
  },
  hint: { argument: "[exercise]", summary: "print the next hint (default: for the first unsolved exercise)" },
  solution: { argument: "[exercise]", summary: "print a solution without applying it" },
  reset: { summary: "delete the current lesson's objects, and undo the faults and node changes since its start" },
  test: {
    argument: "<file>",
    summary: "run a file's commands, and verify that each check fails before its solution and passes after it",
    option: seed,
  },
};

export interface Invocation {
  readonly verb: Verb;
  readonly argument: string | undefined;
  /** The value of the subcommand's option. */
  readonly option: string | undefined;
}

function usageOf(verb: Verb): string {
  const { argument, option } = subcommands[verb];
  return ["lenj learn", verb, argument ?? [], option === undefined ? [] : `[${option.flag} ${option.value}]`].flat().join(" ");
}

export function formatHelp(): string {
  return `Usage:\n${(Object.keys(subcommands) as Verb[]).map((verb) => `  ${usageOf(verb)}\n      ${subcommands[verb].summary}\n`).join("")}`;
}

/** Throws Error. */
export function parseInvocation([name = "", ...rest]: readonly string[]): Invocation {
  if (!Object.hasOwn(subcommands, name))
    throw new Error(`Unknown command "learn ${name}".${suggest(name, Object.keys(subcommands)) || " See `lenj learn --help`."}`);
  const verb = name as Verb;
  const { argument, option } = subcommands[verb];
  const words = rest.flatMap((word) => /^(--\w+)=(.*)$/.exec(word)?.slice(1) ?? word);
  const position = option === undefined ? -1 : words.indexOf(option.flag);
  const value = position < 0 ? undefined : (words.splice(position, 2)[1] ?? "");
  const unexpected = words.find((word) => word.startsWith("-")) ?? words[argument === undefined ? 0 : 1];
  if (unexpected !== undefined) throw new Error(`Unexpected argument "${unexpected}". Usage: ${usageOf(verb)}`);
  if (argument?.startsWith("<") && words.length === 0) throw new Error(`Missing argument. Usage: ${usageOf(verb)}`);
  return { verb, argument: words[0], option: value };
}
