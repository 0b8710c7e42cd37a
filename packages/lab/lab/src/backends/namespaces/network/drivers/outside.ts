// Prepares a lab's network for egress and for the relays to its host, from the host's side.
//
// O1. Destinations that must not leave are unreachable before the lab has a default route.
// O2. Only the veth link changes the host: a table of rules with the lab's name, and forwarding where it was off. `lenj down` undoes
//     both, after a crash too.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { run, systemPath, tryRun } from "../../../../host/drivers/run.js";
import { readSystemFile } from "../../../../host/drivers/user-namespace.js";
import { type Lab, readLabPid } from "../../../../state/drivers/lab-state.js";
import type { LabConfig, LabPaths } from "../../../../topology/config.js";
import { reachesHost } from "../../../../topology/host-access.js";
import { insideNetwork } from "../../drivers/lab-namespaces.js";
import { egressProblemOf, formatHostRoutes, formatMasquerade, outsideDevice, outsideLink } from "../outside.js";

const forwarding = "/proc/sys/net/ipv4/ip_forward";
/** Says that forwarding was off before the lab came. */
const markOf = ({ state }: Pick<LabPaths, "state">): string => `${state}/forwarding-was-off`;
const usesVeth = ({ hasEgress, usesSlirp, containers }: LabConfig): boolean => hasEgress === true && !usesSlirp && !containers;

/** Runs a command in the bridge's namespace. */
export async function runInside(lab: Lab, command: readonly string[], input: string): Promise<void> {
  const [program = "", ...args] = insideNetwork(lab, command);
  await run(program, args, { input, env: { ...process.env, PATH: systemPath() } });
}

/** The lab's namespaces must exist. The host helper then starts the relays and slirp4netns. */
export async function openOutside(lab: Lab): Promise<void> {
  if (!reachesHost(lab.config)) return;
  await runInside(lab, ["ip", "-batch", "-"], formatHostRoutes(lab.config));
  if (lab.config.hasEgress === true)
    await runInside(lab, ["nft", "-f", "-"], formatMasquerade("lenj-outside", `oifname "${outsideDevice}"`));
  if (usesVeth(lab.config)) await openVeth(lab);
}

async function openVeth(lab: Lab): Promise<void> {
  const { device, table, range, gateway, address } = outsideLink(lab.config.id);
  await run("ip", ["-batch", "-"], {
    input: [
      `link add ${device} type veth peer name ${outsideDevice} netns ${readLabPid(lab) ?? 0}`,
      `addr add ${gateway}/30 dev ${device}`,
      `link set ${device} up`,
      "",
    ].join("\n"),
  });
  await run("nft", ["-f", "-"], { input: formatMasquerade(table, `ip saddr ${range}`) });
  if (readFileSync(forwarding, "utf8").trim() === "0") {
    writeFileSync(markOf(lab.paths), "");
    writeFileSync(forwarding, "1");
  }
  await routeOutside(lab, `${address}/30`, gateway);
}

export const routeOutside = (lab: Lab, address: string, gateway: string): Promise<void> =>
  runInside(
    lab,
    ["ip", "-batch", "-"],
    `addr add ${address} dev ${outsideDevice}\nlink set ${outsideDevice} up\nroute add default via ${gateway} dev ${outsideDevice} onlink\n`,
  );

/** The link itself goes with the lab's namespaces. */
export async function closeOutside({ config, paths }: Lab): Promise<void> {
  if (!usesVeth(config)) return;
  await tryRun("nft", ["delete", "table", "ip", outsideLink(config.id).table]);
  if (existsSync(markOf(paths))) writeFileSync(forwarding, "0");
  rmSync(markOf(paths), { force: true });
}

/** Why egress or the relays to the host do not work now. `pid` is a process in the bridge's namespace. */
export const observeEgress = (config: LabConfig, pid: number | "self"): string | undefined =>
  egressProblemOf(config, (name) => readSystemFile(`/proc/${pid}/net/${name}`));
