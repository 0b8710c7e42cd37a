import type { Command } from "commander";
import type { ProgramContext } from "./context.js";

export function addRun(program: Command, context: ProgramContext): void {
  program
    .command("run <command...>")
    .summary("run a program of this host on the nodes' network")
    .description(
      "Run a program of this host on the nodes' network, and exit with its exit code. It reaches the nodes and the addresses of load " +
        "balancers, but no pod or cluster IP. It has the host's files and the ports on the host's loopback, and with slirp4netns the host's " +
        "networks. Without root, it runs as root of the lab's user namespace.",
    )
    .option("--kind", "use the network that your kind clusters share, also those that the program creates; none need exist yet")
    .passThroughOptions()
    .action(async (command: string[], { kind }: { kind?: true }) => {
      const { runAsClient } = await import("../actions/run.js");
      process.exit(await runAsClient(command, kind ? undefined : context.state()));
    });
}
