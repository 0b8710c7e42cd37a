import { whySyntax } from "@lenj/lab-commands/inspection";
import { aboutOf } from "@lenj/lab-commands/parsers";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addWhy(program: Command, context: ProgramContext): void {
  addSyntax(program, whySyntax).action(async (object: string, name: string | undefined, options: { namespace?: string }) => {
    const { why } = await import("../actions/why.js");
    await why(aboutOf(object, name), { state: context.state(), namespace: options.namespace ?? (await context.namespace()) });
  });
}
