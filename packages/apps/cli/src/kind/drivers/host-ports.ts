// Finds the ports of a kind configuration on which this user cannot listen.
import { messageOf } from "@lenj/base";
import { openMapping } from "@lenj/lab/backends";
import { describeLowPort } from "../../lab-file/conversion.js";
import type { HostListener } from "../networking.js";

/** One line for each. All are open at once, so that two mappings of one port are found too. */
export async function findUnusablePorts(listeners: readonly HostListener[]): Promise<string[]> {
  const sockets: { close(): unknown }[] = [];
  const problems: string[] = [];
  for (const { path, mapping } of listeners)
    try {
      sockets.push(await openMapping(mapping));
    } catch (error) {
      const { code } = (error as Error).cause as NodeJS.ErrnoException;
      problems.push(`${path}: ${code === "EACCES" ? describeLowPort(mapping.hostPort) : messageOf(error)}`);
    }
  for (const socket of sockets) socket.close();
  return problems;
}
