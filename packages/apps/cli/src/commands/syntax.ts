// Defines a command that the playground also has.
import type { CommandSyntax } from "@lenj/lab-commands/syntax";
import { Argument, type Command, Option } from "commander";
import { forCommander } from "../arguments.js";

export function addSyntax(program: Command, syntax: CommandSyntax): Command {
  const command = program
    .command(syntax.name)
    .summary(syntax.summary ?? "")
    .description(syntax.description)
    .allowUnknownOption(syntax.allowsUnknownOptions ?? false);
  for (const { usage, help, parse } of syntax.arguments ?? []) {
    const argument = new Argument(usage, help);
    command.addArgument(parse === undefined ? argument : argument.argParser(forCommander(parse)));
  }
  for (const { usage, help, parse, default: value, heading = "Options:" } of syntax.options ?? []) {
    const option = new Option(usage, help).default(value).helpGroup(heading);
    command.addOption(parse === undefined ? option : option.argParser(forCommander(parse)));
  }
  return command;
}
