// Finds the user of a TCP socket in /proc/net/tcp and /proc/net/tcp6. Pure. Source: the kernel's proc_net_tcp.rst.
import { isIPv4 } from "node:net";

export interface Endpoint {
  readonly address: string;
  readonly port: number;
}

/** Undefined if there is no such socket, or if its process has closed it: the kernel then reports no inode, and may report root. */
export function findSocketUser(tables: string, local: Endpoint, remote: Endpoint): number | undefined {
  const wanted = `${formatEndpoint(local)} ${formatEndpoint(remote)}`;
  for (const line of tables.split("\n")) {
    const [, from = "", to = "", , , , , uid, , inode] = line.trim().split(/\s+/);
    if (inode !== "0" && `${asIPv6(from)} ${asIPv6(to)}` === wanted) return Number(uid);
  }
  return undefined;
}

/** An IPv6 socket that connects to an IPv4 address, as Java's do, is listed with the mapped address. */
const asIPv6 = (entry: string): string => (entry.indexOf(":") === 8 ? `0000000000000000FFFF0000${entry}` : entry);

/** Addresses are four little-endian words. */
function formatEndpoint({ address, port }: Endpoint): string {
  const { hostname } = new URL(`http://[${isIPv4(address) ? `::ffff:${address}` : address.replace(/%.*/, "")}]`);
  const [head = "", tail = ""] = hostname
    .slice(1, -1)
    .split("::")
    .map((groups) => groups.replace(/(\w+):?/g, (_, group: string) => group.padStart(4, "0")));
  const words = (head + tail.padStart(32 - head.length, "0")).replace(/(..)(..)(..)(..)/g, "$4$3$2$1");
  return `${words}:${port.toString(16).padStart(4, "0")}`.toUpperCase();
}
