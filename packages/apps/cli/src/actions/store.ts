// `lenj store`: the store's own commands. Those that need a running member use the lab's replicas unless --endpoints is given.

import { existsSync } from "node:fs";
import { ordinals, storeAddress, storePorts } from "@lenj/lab";
import { agentEnvironment, insideNetwork } from "@lenj/lab/backends";
import { ownProgram, readOwnLab, readStatus } from "@lenj/lab/drivers";
import { runInForeground } from "../drivers/foreground.js";
import { endpointArguments, needsEndpoints } from "../store-arguments.js";

/** Runs `lenj-store` with these arguments; resolves with its exit code. */
export async function store(args: readonly string[], options: { state: string }): Promise<number> {
  return runInForeground(await storeCommand(args, options.state));
}

/** The full command line for these arguments. */
export async function storeCommand(args: readonly string[], state: string): Promise<string[]> {
  const own = [process.execPath, ownProgram("store"), ...args];
  return needsEndpoints(args) && existsSync(`${state}/lab.json`) ? await inLab(own, args, state) : own;
}

/** Runs the command on the lab's network, where the members' advertised addresses are reachable. */
async function inLab(command: readonly string[], args: readonly string[], state: string): Promise<string[]> {
  const lab = readOwnLab(state);
  const { processes } = await readStatus(lab);
  const healthy = ordinals(lab.config.storeReplicas).filter((n) =>
    processes.some(({ name, store }) => name === `store-${n}` && store?.hasLeader === true),
  );
  if (healthy.length === 0) throw new Error("No store replica is responding with a leader. See `lenj status`.");
  const { containers, backend, ports } = lab.config;
  // Only the published ports of a Compose lab are reachable on every host.
  const servers = healthy.map(
    (n) => `https://${containers ? `127.0.0.1:${ports.stores[n - 1]}` : `${storeAddress(n)}:${storePorts.client}`}`,
  );
  const whole = [...command, ...endpointArguments(args, servers, lab.paths)];
  // The command inherits the environment.
  if (backend === "process") Object.assign(process.env, agentEnvironment(lab.paths));
  return containers || backend === "process" ? whole : insideNetwork(lab, whole);
}
