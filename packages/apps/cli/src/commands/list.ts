import type { Command } from "commander";

export function addList(program: Command): void {
  program
    .command("list")
    .description("list your labs")
    .action(async () => (await import("../actions/list.js")).list());
}
