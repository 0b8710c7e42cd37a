// `lenj store`: the store's own commands. Those that ask a running member mean the lab's replicas unless --endpoints says otherwise.
import { spawn } from "node:child_process";
import { existsSync } from "node:fs";
import { ControlClient } from "@lenj/lab/api/drivers/control-client";
import { insideNetwork } from "@lenj/lab/backends/namespaces/drivers/lab-namespaces";
import { ownProgram } from "@lenj/lab/host/drivers/own-programs";
import { readOwnLab } from "@lenj/lab/state/drivers/lab-state";
import { ordinals, storeAddress, storePorts } from "@lenj/lab/topology/addresses";
import { endpointArguments, needsEndpoints } from "../store-arguments.js";

/** Runs `lenj-store` with these arguments; resolves with its exit code. */
export async function store(args: readonly string[], options: { state: string }): Promise<number> {
  const command = await storeCommand(args, options.state);
  const child = spawn(command[0] as string, command.slice(1), { stdio: "inherit" });
  return new Promise((resolve, reject) => {
    child.once("error", reject);
    child.once("exit", (code, signal) => resolve(signal === null ? (code ?? 1) : 128));
  });
}

/** The command line that does so. */
export async function storeCommand(args: readonly string[], state: string): Promise<string[]> {
  const own = [process.execPath, ownProgram("store"), ...args];
  return needsEndpoints(args) && existsSync(`${state}/lab.json`) ? await inLab(own, args, state) : own;
}

/** The command on the lab's network, where members are found at the addresses that they give each other. */
async function inLab(command: readonly string[], args: readonly string[], state: string): Promise<string[]> {
  const lab = readOwnLab(state);
  const { processes } = await new ControlClient(lab).status();
  const answering = ordinals(lab.config.storeReplicas).filter((n) =>
    processes.some(({ name, store }) => name === `store-${n}` && store?.hasLeader === true),
  );
  if (answering.length === 0) throw new Error("No replica of the lab's store answers: see `lenj status`");
  const servers = answering.map((n) => `https://${storeAddress(n)}:${storePorts.client}`);
  return insideNetwork(lab, [...command, ...endpointArguments(args, servers, lab.paths)]);
}
