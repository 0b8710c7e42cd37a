import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addStore(program: Command, context: ProgramContext): void {
  program
    .command("store [args...]")
    .summary("manage the store: etcd-compatible backups, members and endpoint status")
    .description(
      "Run a store command: snapshot save|status|restore, restore, endpoint status, or member. " +
        "Commands that need a running store use the lab's replicas unless you pass --endpoints. See `lenj store --help`.",
    )
    .allowUnknownOption()
    .helpOption(false)
    .passThroughOptions()
    .action(async (args: string[]) => {
      const { store } = await import("../actions/store.js");
      process.exitCode = await store(args.length === 0 ? ["--help"] : args, { state: context.state() });
    });
}
