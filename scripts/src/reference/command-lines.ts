// The reference of the `lenj` command and of the components' flags, from their help.
import type { Command } from "commander";
import { processes } from "../package/programs.js";
import { helpOf, loadCLI, visibleCommands } from "../surface/command-lines.js";
import { code, link, prose, table } from "./markdown.js";

export async function cliReference(): Promise<string[]> {
  const program = await loadCLI();
  const groups = new Map<string, Command[]>();
  for (const command of visibleCommands(program)) groups.set(command.helpGroup(), [...(groups.get(command.helpGroup()) ?? []), command]);
  const overview = [...groups].map(([group, commands]) => [
    group.replace(/:$/, ""),
    commands.map((command) => link(`lenj ${command.name()}`).replace("[lenj ", "[")).join(", "),
  ]);
  return [
    "# The lenj command",
    ...describe(program),
    ...table(["Group", "Commands"], overview),
    ...[...groups.values()].flat().flatMap((command) => section(command, "lenj")),
  ];
}

function section(command: Command, parent: string): string[] {
  const path = `${parent} ${command.name()}`;
  return [
    `${"#".repeat(path.split(" ").length)} ${path}`,
    `    ${command.createHelp().commandUsage(command)}`,
    ...describe(command),
    ...visibleCommands(command).flatMap((child) => section(child, path)),
  ];
}

function describe(command: Command): string[] {
  const help = command.createHelp();
  const options = help.visibleOptions(command).filter(({ long }) => long !== "--help");
  return [
    prose(command.description()),
    ...table(
      ["Argument or option", "Description"],
      [
        ...help.visibleArguments(command).map((argument) => [code(argument.name()), help.argumentDescription(argument)]),
        ...options.map((option) => [code(option.flags), help.optionDescription(option)]),
      ],
    ),
  ];
}

export function componentReference(): string[] {
  return [
    "# Component flags",
    "A lab sets these flags itself. You need them to run a component on its own, or in place of its upstream counterpart.",
    processes.map((name) => link(`lenj-${name}`)).join(", "),
    ...processes.flatMap((name) => {
      const { summary, flags } = helpOf(name);
      const rows = flags.map((flag) => [code(`${flag.name} ${flag.type}`.trim()), flag.help]);
      return [`## lenj-${name}`, prose(summary), ...table(["Flag", "Description"], rows)];
    }),
  ];
}
