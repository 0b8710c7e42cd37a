// Sends a first packet as each user of the pod, so that sidecar-rules.ts knows the pod's redirection before the first real connection.
import { createSocket } from "node:dgram";
import { readdirSync, readFileSync, readlinkSync } from "node:fs";
import { connect, isIPv4, isIPv6 } from "node:net";
import { setImmediate } from "node:timers/promises";
import { attempt } from "@lenj/base";
import { runNft } from "../../pods/drivers/nft.js";
import { dropProbes, endProbes } from "../sidecar-rules.js";
import type { ProxySockets } from "./sockets.js";

interface Owner {
  readonly uid: number;
  readonly gid: number;
}

const ownOwner: Owner = { uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0 };

const isShared = (pid: string, namespace: string): boolean =>
  attempt(() => readlinkSync(`/proc/${pid}/ns/${namespace}`)) === readlinkSync(`/proc/self/ns/${namespace}`);

const readMatches = (path: string, pattern: RegExp): string[] =>
  [...(attempt(() => readFileSync(path, "utf8")) ?? "").matchAll(pattern)].map(([, value = ""]) => value);

/** A mesh may redirect only what goes to a Service or to the name server. The cluster's name server is both. */
function observePod(): { owners: Owner[]; nameServers: string[] } {
  const pids = readdirSync("/proc").filter((name) => /^\d+$/.test(name) && isShared(name, "net"));
  const owners = pids.map((pid) => readMatches(`/proc/${pid}/status`, /^[UG]id:.*\s(\d+)$/gm).map(Number));
  const nameServers = pids
    .filter((pid) => !isShared(pid, "mnt"))
    .flatMap((pid) => readMatches(`/proc/${pid}/root/etc/resolv.conf`, /^nameserver\s+(\S+)/gm));
  return {
    owners: [...new Map(owners.map(([uid = 0, gid = 0]) => [`${uid}:${gid}`, { uid, gid }])).values()],
    nameServers: [...new Set(nameServers)].filter((address) => isIPv4(address) || isIPv6(address)),
  };
}

async function sendFirstPackets(host: string, port: number, localPort: number, hasDatagrams: boolean): Promise<void> {
  const stream = connect({ host, port, localPort }).on("error", () => {});
  await setImmediate();
  await new Promise((resolve) => (stream.closed ? resolve(undefined) : stream.destroy().once("close", resolve)));
  if (!hasDatagrams) return;
  const datagrams = createSocket(isIPv6(host) ? "udp6" : "udp4");
  await new Promise((resolve) => datagrams.on("error", resolve).bind(localPort, () => datagrams.send("", port, host, resolve)));
  await new Promise<void>((resolve) => datagrams.close(resolve));
}

/** `host` is any address outside the pod. This process must do nothing else meanwhile, because it changes its user. */
export async function probeOwners(table: string, sockets: ProxySockets, host: string, hasDatagrams: boolean): Promise<void> {
  const { owners, nameServers } = observePod();
  // The rules know the proxy by its source port, because its IDs have no meaning in a pod with a user namespace.
  const [ownPort, usersPort] = [await sockets.findFreePort(), await sockets.findFreePort("ephemeral")];
  await runNft([], dropProbes(table, [ownPort, usersPort]));
  for (const { uid, gid } of owners) {
    const localPort = uid === ownOwner.uid && gid === ownOwner.gid ? ownPort : usersPort;
    process.setegid?.(gid);
    process.seteuid?.(uid);
    for (const to of [host, ...nameServers]) await sendFirstPackets(to, sockets.port, localPort, hasDatagrams);
    process.seteuid?.(ownOwner.uid);
    process.setegid?.(ownOwner.gid);
  }
  await runNft([], endProbes(table));
}
