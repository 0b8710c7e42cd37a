import { type Command, Option } from "commander";
import { parseLifetime } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addToken(program: Command, context: ProgramContext): void {
  program
    .command("token")
    .description("manage the bootstrap tokens with which other hosts join the lab")
    .command("create")
    .summary("create a bootstrap token and print the `lenj join` command for another host")
    .description(
      "Create a bootstrap token and print the `lenj join` command to run on another host. Needs root. " +
        "The hosts must reach each other on the printed TCP port and on UDP port 4789. " +
        "Pod traffic between them is unencrypted VXLAN, so use a network that you trust.",
    )
    .option(
      "--address <address>",
      "ADDRESS[:PORT] at which other hosts reach this one (default: its first external IPv4 address and the api-server's port)",
    )
    .addOption(new Option("--ttl <duration>", "how long the token is valid").argParser(parseLifetime).default(86_400_000, "24h"))
    .action(async ({ ttl, ...options }: { address?: string; ttl: number }) => {
      const { createToken } = await import("../actions/token.js");
      await context.exclusively((state) => createToken({ state, ttlMs: ttl, ...options }));
    });
}
