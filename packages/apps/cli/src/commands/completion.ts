import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addCompletion(program: Command, context: ProgramContext): void {
  program
    .command("completion")
    .summary("print a shell completion script")
    .description('Print a script that completes commands, flags and the names in your lab. Usage: eval "$(lenj completion bash)"')
    .argument("<shell>", "bash, zsh or fish")
    .action(async (shell: string) => void process.stdout.write((await import("@lenj/lab-commands/completion")).formatCompletion(shell)));
  // The scripts call this command.
  program
    .command("complete [words...]", { hidden: true })
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (words: string[]) => {
      const { completeWords } = await import("../actions/complete.js");
      process.stdout.write(completeWords(program, words, context));
    });
}
