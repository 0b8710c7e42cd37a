import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addLogs(program: Command, context: ProgramContext): void {
  program
    .command("logs")
    .description("show the log of one of the lab's processes")
    .argument("<process>", "process name from `lenj status`, such as store-1 or node-1/kubelet, or `supervisor`")
    .option("-f, --follow", "keep printing new lines", false)
    .option("--tail <lines>", "number of recent lines to show; -1 shows all", "-1")
    .action(async (name: string, options: { follow: boolean; tail: string }) => {
      const { logs } = await import("../actions/logs.js");
      await logs(name, { state: context.state(), ...options });
    });
}
