import { logsSyntax } from "@lenj/lab-commands/inspection";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addLogs(program: Command, context: ProgramContext): void {
  addSyntax(program, logsSyntax).action(async (name: string, options: { follow: boolean; tail: string }) => {
    const { logs } = await import("../actions/logs.js");
    await logs(name, { state: context.state(), ...options });
  });
}
