// Queries the DNS Service from a node's network namespace, so that the query passes through the rules of the node's proxy.
import { tryRun } from "../../../../host/drivers/run.js";
import { addressPlan } from "../../../../topology/addresses.js";

/** Each attempt has its own port: conntrack remembers where an earlier query went. */
const script = `
const [server, name] = process.argv.slice(1);
(async () => {
  for (const timeout of [100, 200, 400, 800]) {
    const resolver = new (require("node:dns").promises.Resolver)({ timeout, tries: 1 });
    resolver.setServers([server]);
    resolver.resolve4(name).then(() => process.exit(0), () => {});
    await new Promise((resolve) => setTimeout(resolve, timeout));
  }
  process.exit(1);
})();`;

export async function resolvesOnNode(node: string, name: string): Promise<boolean> {
  const command = [process.execPath, "-e", script, addressPlan.dnsServiceIP, name];
  return (await tryRun("nsenter", [`--net=/run/netns/${node}`, "--", ...command], { env: { PATH: process.env["PATH"] } })).code === 0;
}
