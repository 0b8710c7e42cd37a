// Queries the DNS Service as a pod does: from a network namespace behind the node, through its forwarding and its proxy's rules, and back.
import { once } from "node:events";
import { attempt, formatIP, messageOf, parseIPRange } from "@lenj/base";
import { assembleUDPQuery } from "@lenj/syscalls";
import { architecture, spawnProgram } from "@lenj/syscalls/spawn";
import packet from "dns-packet";
import { systemPath } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";

const attemptsMs = [100, 200, 400, 1_200];

/** The link of the built-in pod network. The kernel removes it with the namespace, but not at once, so each has its own name. */
const attach = `node=$1 link=lenj$$ address=$2 gateway=$3; shift 3
ip -batch - <<END
link add eth0 type veth peer name $link netns $node
addr add $address/32 dev eth0
link set eth0 up
route add default via $gateway dev eth0 onlink
END
ip -n $node -batch - <<END
addr add $gateway/32 dev $link
link set $link up
route replace $address/32 dev $link
END
exec "$@"`;

/**
 * Returns why `name` does not resolve, which may be empty, or undefined if it does. The query comes from the network address of `podCIDR`,
 * which no pod gets. Without a range it comes from the node itself. Two probes of one node must not overlap.
 */
export async function probeDNSService(
  node: string,
  name: string,
  podCIDR: string | undefined,
  allowanceMs: number,
): Promise<string | undefined> {
  const query = packet.encode({ type: "query", id: 1, flags: packet.RECURSION_DESIRED, questions: [{ type: "A", name }] });
  const timeoutsMs = attemptsMs.map((ms, n) => (n < attemptsMs.length - 1 ? ms : ms + allowanceMs));
  const first = podCIDR === undefined ? undefined : parseIPRange(podCIDR).first;
  const through =
    first === undefined
      ? ["nsenter", `--net=/run/netns/${node}`, "--"]
      : ["unshare", "--net", "sh", "-ec", attach, "sh", node, formatIP(first, "IPv4"), formatIP(first + 1n, "IPv4")];
  try {
    const program = assembleUDPQuery(architecture(), { address: addressPlan.dnsServiceIP, port: 53, query, timeoutsMs });
    const child = spawnProgram(program, { through, env: { PATH: systemPath() }, hasErrorOutput: true });
    let [isResolved, errors] = [false, ""];
    child.stderr?.on("data", (chunk: Buffer) => (errors += chunk));
    child.stdout?.on("data", (response: Buffer) => {
      isResolved ||= hasAddress(response);
      if (isResolved) child.kill("SIGKILL");
    });
    await once(child, "close");
    return isResolved ? undefined : (errors.trim().split("\n")[0] ?? "");
  } catch (error) {
    return messageOf(error);
  }
}

function hasAddress(response: Buffer): boolean {
  return attempt(() => packet.decode(response))?.answers?.some(({ type }) => type === "A") === true;
}
