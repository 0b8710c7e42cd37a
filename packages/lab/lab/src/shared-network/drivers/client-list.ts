// The clients of one network: a file for each address, with the process that holds the client's namespaces.
import { readFileSync } from "node:fs";
import { attempt } from "@lenj/base";
import { makeDirectory, writeDurably } from "@lenj/base/durable";
import { namesIn } from "../../state/drivers/state-directory.js";
import { clientAddresses } from "../plan.js";

/** It is in the command line of such a process, so a recycled PID is not mistaken for one. */
export const clientMark = "lenj-client";

/** The PIDs by address. */
export function readClients(directory: string): Map<string, number> {
  const entries = namesIn(directory).flatMap((address) => {
    const pid = Number(attempt(() => readFileSync(`${directory}/${address}`, "utf8")));
    return attempt(() => readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(clientMark)) ? [[address, pid] as const] : [];
  });
  return new Map(entries);
}

/** Returns the client's address. The caller holds the network's lock. */
export function addClient(directory: string, pid: number): string {
  const taken = readClients(directory);
  const address = clientAddresses.find((one) => !taken.has(one));
  if (address === undefined) throw new Error(`The network has ${taken.size} clients, and no address for another`);
  makeDirectory(directory);
  writeDurably(`${directory}/${address}`, String(pid));
  return address;
}
