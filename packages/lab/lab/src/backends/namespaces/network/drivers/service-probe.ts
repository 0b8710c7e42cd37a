// Queries the DNS Service from a node, through its proxy's rules.
import { tryRun } from "../../../../host/drivers/run.js";

const attemptsMs = [100, 200, 400];
const lastAttemptMs = 1_200;

/** Each attempt has its own resolver, and so its own source port, because conntrack remembers where an earlier query went. */
const script = `
const [server, name, ...timeouts] = process.argv.slice(1);
(async () => {
  for (const timeout of timeouts.map(Number)) {
    const resolver = new dns.Resolver({ timeout: 60000, tries: 1 });
    resolver.setServers([server]);
    resolver.resolve4(name, (error) => error || process.exit(0));
    await require("node:timers/promises").setTimeout(timeout);
  }
  process.exit(1);
})();`;

/** `network` is the file of the node's network namespace. */
export async function probeDNSService(network: string, server: string, name: string, allowanceMs: number): Promise<boolean> {
  const args = [server, name, ...attemptsMs, lastAttemptMs + allowanceMs].map(String);
  return (await tryRun("nsenter", [`--net=${network}`, "--", process.execPath, "-e", script, ...args])).code === 0;
}
