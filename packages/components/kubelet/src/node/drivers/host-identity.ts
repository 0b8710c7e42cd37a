// The defaults of --hostname-override and --node-ip.
import { networkInterfaces } from "node:os";

export { hostname } from "node:os";

/** The address at which other hosts reach this one. */
export function defaultNodeIPs(): string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  const usable = addresses.filter((entry) => !entry.internal && !entry.address.startsWith("fe80:"));
  return (usable.find((entry) => entry.family === "IPv4") ?? usable[0] ?? { address: "127.0.0.1" }).address.split(",");
}
