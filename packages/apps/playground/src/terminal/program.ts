// A command with subcommands, such as `lenj` or `etcdctl`. The name of a subcommand may have several words.
import { formatHelp, formatSections, formatUsage, parseCommandLine, shapeOf, UsageError } from "@lenj/lab-commands/command-line";
import type { CommandShape } from "@lenj/lab-commands/completion";
import type { LabContext } from "@lenj/lab-commands/context";
import type { CommandSyntax, Runnable } from "@lenj/lab-commands/syntax";
import type { Process } from "@lenj/shell/process";

export type ProgramContext = Process & Pick<LabContext, "fail">;

export interface Program {
  readonly name: string;
  readonly description: string;
  readonly errorPrefix: string;
  /** By their heading in the help. */
  readonly groups: Readonly<Record<string, readonly Subcommand[]>>;
  /** Advice for commands that only the real program has. */
  readonly alternatives?: ReadonlyMap<string, string>;
}

/** One with `delegate` parses its own arguments. */
export type Subcommand = Runnable<ProgramContext> | (CommandSyntax & { readonly delegate: (caller: Process) => Promise<number> | number });

const isHelpFlag = (word: string): boolean => word === "-h" || word === "--help";

export async function runProgram(program: Program, caller: Process): Promise<number> {
  const words = caller.args[0] === "help" ? [...caller.args.slice(1), "--help"] : caller.args;
  const command = Object.values(program.groups)
    .flat()
    .find(({ name }) => name.split(" ").every((part, index) => part === words[index]));
  if (command === undefined) return explainCommands(program, words, caller);
  const rest = words.slice(command.name.split(" ").length);
  let exitCode = 0;
  try {
    if ("delegate" in command) return await command.delegate({ ...caller, args: rest });
    if (rest.some(isHelpFlag)) caller.stdout(formatHelp(program.name, command));
    else {
      const { args, options } = parseCommandLine(command, rest);
      await command.run({ ...caller, fail: () => (exitCode = 1) }, args, options);
    }
    return exitCode;
  } catch (error) {
    caller.signal.throwIfAborted();
    if (error instanceof UsageError)
      caller.stderr(`error: ${error.message}\n${formatUsage(program.name, command)}\nSee \`${program.name} ${command.name} --help\`.\n`);
    else caller.stderr(`${program.errorPrefix}: ${(error as Error).message}\n`);
    return 1;
  }
}

function explainCommands(
  { name, description, groups, errorPrefix, alternatives }: Program,
  words: readonly string[],
  caller: Process,
): number {
  const rows = Object.entries(groups).flatMap(([heading, commands]) =>
    commands.map((command) => ({ heading, term: command.name, help: command.summary ?? command.description })),
  );
  const [first = "--help"] = words;
  if (isHelpFlag(first)) {
    caller.stdout(`Usage: ${name} [command]\n\n${description}\n\n${formatSections(rows)}`);
    return 0;
  }
  const related = rows.filter(({ term }) => term.startsWith(`${first} `)).map(({ term }) => `\`${name} ${term}\``);
  const advice = related.length > 0 ? `It has ${related.join(" and ")}.` : (alternatives?.get(first) ?? `See \`${name} --help\`.`);
  caller.stderr(`${errorPrefix}: The playground has no command "${related.length > 0 ? words.join(" ") : first}". ${advice}\n`);
  return 1;
}

/** For completion. */
export function shapeOfProgram({ name, groups }: Program): CommandShape {
  return nest(name, Object.values(groups).flat().map(shapeOf));
}

function nest(name: string, shapes: readonly CommandShape[]): CommandShape {
  const commands = [...new Set(shapes.map((shape) => shape.name.replace(/ .*/, "")))].map((word) => {
    const inner = shapes
      .filter((shape) => shape.name.startsWith(`${word} `))
      .map((shape) => ({ ...shape, name: shape.name.slice(word.length + 1) }));
    return shapes.find((shape) => shape.name === word) ?? nest(word, inner);
  });
  return { name, commands, options: [], arguments: [] };
}
