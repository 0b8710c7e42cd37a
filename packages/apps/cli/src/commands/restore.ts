import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addRestore(program: Command, context: ProgramContext): void {
  program
    .command("restore")
    .summary("restore the store from an etcd backup")
    .description("Replace all API objects with those of a backup, and restart the lab. Volumes are not changed.")
    .argument("<file>", "file written by `etcdctl snapshot save` or `lenj store snapshot save`")
    .action(async (file: string) => (await import("../actions/restore.js")).restore(file, context.state()));
}
