import { importBundled } from "@lenj/base/programs";
import { whySyntax } from "@lenj/lab-commands/inspection";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addWhy(program: Command, context: ProgramContext): void {
  addSyntax(program, whySyntax).action(async (about: string, options: { namespace: string }) => {
    const { why } = await importBundled("cli/dist/actions/why.js", () => import("../actions/why.js"));
    await why(about, { state: context.state(), ...options });
  });
}
