import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addSnapshot(program: Command, context: ProgramContext): void {
  const snapshot = program.command("snapshot").description("save, list and remove snapshots of the lab");
  snapshot
    .command("save")
    .summary("save a snapshot of the running lab")
    .description("Save the store and the volumes as of one instant, for `lenj rewind` or `lenj fork`. Pods are paused meanwhile.")
    .argument("<name>", "name of the snapshot: lowercase letters, digits, dots and dashes")
    .action((name: string) => context.exclusively(async (state) => (await import("../actions/snapshot.js")).save(name, { state })));
  snapshot
    .command("list")
    .description("list the lab's snapshots")
    .action(async () => (await import("../actions/snapshot.js")).list({ state: context.state() }));
  snapshot
    .command("remove <snapshot>")
    .description("delete a snapshot")
    .action((name: string) => context.exclusively(async (state) => (await import("../actions/snapshot.js")).remove(name, { state })));
}
