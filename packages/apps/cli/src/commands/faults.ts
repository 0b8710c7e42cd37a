import { faultCommands } from "@lenj/lab-commands/faults";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addFaults(program: Command, context: ProgramContext): void {
  for (const fault of faultCommands) {
    const command = addSyntax(program, fault);
    command.action(() => fault.run(context, command.processedArgs, command.opts()));
  }
}
