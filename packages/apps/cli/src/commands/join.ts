import type { Command } from "commander";
import { collect } from "../arguments.js";
import type { ProgramContext } from "./context.js";

export function addJoin(program: Command, context: ProgramContext): void {
  program
    .command("join")
    .summary("add this host as a node to a lab on another host")
    .description(
      "Add this host as a node to a lab on another host, where `lenj token create` prints the full command. Needs root and the same version of Lenj. " +
        "Without arguments, restart a node that has already joined. `lenj status`, `logs`, `kill` and `down` then apply to this node.",
    )
    .argument("[server]", "ADDRESS:PORT of the lab")
    .option("--token <token>", "bootstrap token")
    .option("--discovery-token-ca-cert-hash <hash>", "accept only a cluster CA with this public key hash (sha256:HEX). Repeatable", collect)
    .option("--node-name <name>", "name of the node (default: the host name)")
    .action(async (server: string | undefined, flags: { token?: string; discoveryTokenCaCertHash?: string[]; nodeName?: string }) => {
      const { discoveryTokenCaCertHash: hashes = [], ...options } = flags;
      const { join } = await import("../actions/join.js");
      await join({ state: server === undefined ? context.state() : context.stateHere(), server, hashes, ...options });
    });
}
