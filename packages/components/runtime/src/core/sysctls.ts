// Kernel parameters of a pod's own namespaces. Pure.
import type { Sysctl } from "./launch/sandbox-program.js";

/**
 * In a network of its own no port is worth protecting, and ping needs no privileges: programs that are not root listen on port 80
 * there. Source: containerd's enable_unprivileged_ports and enable_unprivileged_icmp.
 */
const ownNetworkDefaults: Readonly<Record<string, string>> = {
  "net.ipv4.ip_unprivileged_port_start": "0",
  "net.ipv4.ping_group_range": "0 2147483647",
};

/** What the pod asks for, by name, over the defaults. */
export function planSysctls(asked: Readonly<Record<string, string>>, hasOwnNetwork: boolean): Sysctl[] {
  const byPath = new Map<string, Sysctl>();
  const add = (name: string, value: string, isOptional: boolean): void => {
    const path = name.replaceAll(".", "/");
    byPath.set(path, { path, value, isOptional });
  };
  if (hasOwnNetwork) for (const [name, value] of Object.entries(ownNetworkDefaults)) add(name, value, true);
  for (const [name, value] of Object.entries(asked)) add(name, value, false);
  return [...byPath.values()];
}
