// Opens and closes a lab's way out through the machine, on the machine's side. Nothing of it is there unless `lenj up --outside` asked for it.
//
// O1. What is changed here is undone by `lenj down`, after a crash too: a table of rules with the lab's name, and forwarding where it was off.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { run, tryRun } from "../../../../host/drivers/run.js";
import { type Lab, readLabPid } from "../../../../state/drivers/lab-state.js";
import { type LabPaths, resolvConfOf } from "../../../../topology/config.js";
import { insideNetwork } from "../../drivers/lab-namespaces.js";
import { formatMasquerade, outsideLink, reachableServers } from "../outside.js";

const forwarding = "/proc/sys/net/ipv4/ip_forward";
/** Says that forwarding was off before the lab came. */
const markOf = ({ state }: Pick<LabPaths, "state">): string => `${state}/forwarding-was-off`;
const resolvers = ["/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"];

/** For the cluster's DNS: the name servers that this machine asks. */
export function writeResolvConf(paths: Pick<LabPaths, "state">): void {
  const found = resolvers.map((file) => (existsSync(file) ? reachableServers(readFileSync(file, "utf8")) : ""));
  writeFileSync(resolvConfOf(paths), found.find((servers) => servers !== "") ?? "");
}

/** The lab's world must be there. */
export async function openOutside(lab: Lab): Promise<void> {
  const { device, table, range, gateway, address } = outsideLink(lab.config.id);
  await run("ip", ["-batch", "-"], {
    input: [
      `link add ${device} type veth peer name outside netns ${readLabPid(lab) ?? 0}`,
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
  const inside = async (command: readonly string[], input: string): Promise<void> => {
    const [program = "", ...args] = insideNetwork(lab, command);
    await run(program, args, { input });
  };
  await inside(["ip", "-batch", "-"], `addr add ${address}/30 dev outside\nlink set outside up\nroute add default via ${gateway}\n`);
  await inside(["nft", "-f", "-"], formatMasquerade("lenj-outside", 'oifname "outside"'));
}

/** The link itself goes with the lab's world. */
export async function closeOutside({ config, paths }: Lab): Promise<void> {
  if (config.hasOutside !== true) return;
  await tryRun("nft", ["delete", "table", "ip", outsideLink(config.id).table]);
  if (existsSync(markOf(paths))) writeFileSync(forwarding, "0");
  rmSync(markOf(paths), { force: true });
}
