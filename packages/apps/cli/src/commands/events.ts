import { eventsSyntax } from "@lenj/lab-commands/inspection";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addEvents(program: Command, context: ProgramContext): void {
  addSyntax(program, eventsSyntax).action(async (options: { follow: boolean; tail: string }) => {
    const { events } = await import("../actions/logs.js");
    await events({ state: context.state(), ...options });
  });
}
