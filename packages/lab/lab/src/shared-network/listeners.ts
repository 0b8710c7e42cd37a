// What listens on the host's loopback. Pure.
import type { SocketAddress } from "../backends/namespaces/network/drivers/socket-binder.js";

/** The loopback addresses at which a socket on all addresses responds. */
const wildcards: Readonly<Record<string, readonly string[]>> = { "0.0.0.0": ["127.0.0.1"], "::": ["::1"], "*": ["127.0.0.1", "::1"] };

/** From the output of `ss -Hlntu`. A UDP socket on all addresses is mostly a client's, and is left out. */
export function parseLoopbackListeners(listing: string): SocketAddress[] {
  return listing.split("\n").flatMap((line) => {
    const [protocol, , , , local = ""] = line.trim().split(/\s+/);
    const [, bound = "", port] = /^\[?(?:::ffff:)?([^\]%]+)\]?(?:%[^:]+)?:(\d+)$/.exec(local) ?? [];
    if (protocol !== "tcp" && protocol !== "udp") return [];
    const addresses = /^127\.|^::1$/.test(bound) ? [bound] : protocol === "tcp" ? (wildcards[bound] ?? []) : [];
    return addresses.map((address) => ({ protocol, address, port: Number(port) }));
  });
}
