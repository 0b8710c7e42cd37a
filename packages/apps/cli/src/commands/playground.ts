import type { Command } from "commander";
import { parsePort } from "../arguments.js";

/** Fixed, because a browser keeps the saved session for each port separately. */
const portDefault = 6480;

export function addPlayground(program: Command): void {
  program
    .command("playground")
    .summary("serve a simulated cluster that runs in the browser, with the course")
    .description("Serve the playground until Ctrl-C: a web page with a simulated cluster, a terminal and the course. Needs no lab.")
    .option("--port <port>", "port on 127.0.0.1", parsePort, portDefault)
    .action(async ({ port }: { port: number }) => (await import("../actions/playground.js")).playground(port));
}
