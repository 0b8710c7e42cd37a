import { placeSyntax } from "@lenj/lab-commands/inspection";
import type { Command } from "commander";
import type { ProgramContext } from "./context.js";
import { addSyntax } from "./syntax.js";

export function addPlace(program: Command, context: ProgramContext): void {
  addSyntax(program, placeSyntax).action(async (files: string[], { namespace }: { namespace?: string }) =>
    (await import("../actions/place.js")).place(context, files, namespace ?? (await context.namespace())),
  );
}
