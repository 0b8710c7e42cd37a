// Queries the DNS Service from a node, through its proxy's rules.
import { once } from "node:events";
import { assembleUDPQuery } from "@lenj/syscalls";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import packet from "dns-packet";
import { systemPath } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";

const attemptsMs = [100, 200, 400, 1_200];

export async function probeDNSService(node: string, name: string, allowanceMs: number): Promise<boolean> {
  const query = packet.encode({ type: "query", id: 1, flags: packet.RECURSION_DESIRED, questions: [{ type: "A", name }] });
  const timeoutsMs = attemptsMs.map((ms, n) => (n < attemptsMs.length - 1 ? ms : ms + allowanceMs));
  const program = assembleUDPQuery(architecture(), { address: addressPlan.dnsServiceIP, port: 53, query, timeoutsMs });
  const child = spawnProgram(program, { through: ["nsenter", `--net=/run/netns/${node}`, "--"], env: { PATH: systemPath() } });
  let isResolved = false;
  child.stdout?.on("data", (response: Buffer) => {
    isResolved ||= hasAddress(response);
    if (isResolved) child.kill("SIGKILL");
  });
  await once(child, "close").catch(() => {});
  return isResolved;
}

function hasAddress(response: Buffer): boolean {
  try {
    return packet.decode(response).answers?.some(({ type }) => type === "A") === true;
  } catch {
    return false;
  }
}
