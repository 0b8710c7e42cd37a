import type { Command } from "commander";
import { parsePort } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addDashboard(program: Command, context: ProgramContext): void {
  program
    .command("dashboard")
    .summary("serve the lab's web dashboard")
    .description("Serve a web dashboard until Ctrl-C. It shows the store, nodes, pods and the traffic between them, and can inject faults.")
    .option("--port <port>", "port on 127.0.0.1 (default: a free port)", parsePort)
    .action(async (options: { port?: number }) => {
      const { dashboard } = await import("../actions/dashboard.js");
      await dashboard({ state: context.state(), ...options });
    });
}
