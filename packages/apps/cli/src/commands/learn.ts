import { subcommands, type Verb } from "@lenj/course/usage";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addLearn(program: Command, context: ProgramContext): void {
  const learn = program.command("learn").description("take the course: lessons with checked exercises, and incidents to diagnose");
  for (const [verb, { argument = "", summary, option }] of Object.entries(subcommands)) {
    const command = learn.command(`${verb} ${argument}`).description(summary);
    if (option !== undefined) command.option(`${option.flag} ${option.value}`, option.help);
    command.action(async () => {
      const { runLearn } = await import("../actions/learn.js");
      const [value] = Object.values(command.opts<Record<string, string>>());
      process.exitCode = await runLearn({ verb: verb as Verb, argument: command.args[0], option: value }, context.state());
    });
  }
}
