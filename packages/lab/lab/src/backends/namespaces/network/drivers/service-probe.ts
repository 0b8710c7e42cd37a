// Queries the DNS Service as a pod does: from a network namespace behind the node, through its forwarding and its proxy's rules, and back.
import { formatIP, parseIPRange } from "@lenj/base";
import { systemPath, tryRun } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";

/** Each attempt has its own port: conntrack remembers where an earlier query went. */
const query = `
const [server, name] = process.argv.slice(1);
(async () => {
  for (const timeout of [100, 200, 400, 1200]) {
    const resolver = new (require("node:dns").promises.Resolver)({ timeout, tries: 1 });
    resolver.setServers([server]);
    resolver.resolve4(name).then(() => process.exit(0), () => {});
    await new Promise((resolve) => setTimeout(resolve, timeout));
  }
  process.exit(1);
})();`;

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
export async function probeDNSService(node: string, name: string, podCIDR: string | undefined): Promise<string | undefined> {
  const command = [process.execPath, "-e", query, addressPlan.dnsServiceIP, name];
  const options = { env: { PATH: systemPath() } };
  const first = podCIDR === undefined ? undefined : parseIPRange(podCIDR).first;
  const { code, stderr } = await (first === undefined
    ? tryRun("nsenter", [`--net=/run/netns/${node}`, "--", ...command], options)
    : tryRun(
        "unshare",
        ["--net", "sh", "-ec", attach, "sh", node, formatIP(first, "IPv4"), formatIP(first + 1n, "IPv4"), ...command],
        options,
      ));
  return code === 0 ? undefined : (stderr.trim().split("\n")[0] ?? "");
}
