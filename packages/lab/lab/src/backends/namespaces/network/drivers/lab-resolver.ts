// The resolv.conf of the hosts of a lab that reaches its own host. It names cluster DNS, because the host's servers may be on loopback.
import { existsSync, lstatSync, readlinkSync, writeFileSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { run } from "../../../../host/drivers/run.js";
import { readSystemFile } from "../../../../host/drivers/user-namespace.js";
import type { Lab } from "../../../../state/drivers/lab-state.js";
import { dnsAddress, dnsReplicasOf, ordinals } from "../../../../topology/addresses.js";
import { resolvConfOf } from "../../../../topology/config.js";
import { reachesHost } from "../../../../topology/host-access.js";
import { replaceNameServers } from "../outside.js";

const systemFile = "/etc/resolv.conf";

/** On the host, before each start. */
export function writeResolvConf({ config, paths }: Lab): void {
  const servers = ordinals(dnsReplicasOf(config)).map(dnsAddress);
  if (reachesHost(config))
    writeFileSync(resolvConfOf(paths), replaceNameServers(readSystemFile(systemFile), servers, config.kind?.dnsSearch));
}

/** Where /etc/resolv.conf points, if that is in /run, as with systemd-resolved. A lab and each of its nodes have their own /run. */
export function resolvConfInRun(): string | undefined {
  const target = lstatSync(systemFile, { throwIfNoEntry: false })?.isSymbolicLink() ? resolve("/etc", readlinkSync(systemFile)) : "";
  return /^(?:\/var)?(\/run\/.+)/.exec(target)?.[1];
}

/** In the supervisor's mount namespace, once it has its own /run. */
export async function mountResolvConf({ config, paths }: Lab): Promise<void> {
  if (!reachesHost(config)) return;
  const target = resolvConfInRun();
  if (target !== undefined) await run("sh", ["-c", 'mkdir -p "$1" && cp "$2" "$3"', "sh", dirname(target), resolvConfOf(paths), target]);
  else if (existsSync(systemFile)) await run("mount", ["--bind", resolvConfOf(paths), systemFile]);
}
