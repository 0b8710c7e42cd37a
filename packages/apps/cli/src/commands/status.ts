import { statusSyntax } from "@lenj/lab-commands/inspection";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addStatus(program: Command, context: ProgramContext): void {
  addSyntax(program, statusSyntax).action(async (options: { output: string; watch: boolean }) => {
    const { status } = await import("../actions/status.js");
    await status(context, options);
  });
}
