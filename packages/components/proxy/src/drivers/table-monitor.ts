// Notices that another program has flushed or deleted the proxy's tables, as `nft flush ruleset` and a firewall's reload do.
// Upstream: Monitor in pkg/util/iptables, which also checks a few canary chains, because listing all rules is slow.
import { type Clock, delay, type Logger } from "@lenj/base";
import { feed } from "./commands.js";
import { keepForwarding } from "./forwarding.js";

export interface TableOwner {
  /** For each table that it has installed, a base chain with a rule: "FAMILY TABLE CHAIN". */
  canaries(): string[];
  /** Called once a period. `isLost`: the tables must be installed again. */
  resync(isLost: boolean): void;
}

interface MonitorOptions {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly periodMs: number;
}

export async function monitorTables(owners: readonly TableOwner[], options: MonitorOptions, signal: AbortSignal): Promise<void> {
  const expected = (): string[] => owners.flatMap((owner) => owner.canaries());
  const restoreForwarding = keepForwarding(options.logger);
  for (;;) {
    await delay(options.clock, options.periodMs, signal);
    restoreForwarding();
    const chains = expected();
    const found = await Promise.all(chains.map(hasRules));
    // An owner may have removed a table meanwhile.
    const lost = found.filter((has, position) => has !== true && expected().includes(chains[position] ?? ""));
    const error = lost.find((has) => has instanceof Error);
    if (error !== undefined) options.logger.warn("Cannot list the proxy's nftables rules, installing them again", { error });
    else if (lost.length > 0) options.logger.warn("Another program has removed the proxy's nftables rules, installing them again");
    for (const owner of owners) owner.resync(lost.length > 0);
  }
}

/** One command for each chain: nft fails to list the chains of several tables at once. */
async function hasRules(chain: string): Promise<boolean | Error> {
  try {
    // The declaration of a base chain ends with its policy.
    return !/policy accept;\s*\}/.test(await feed("nft", [`list chain ${chain}`], ""));
  } catch (error) {
    return /exit code 1: .*No such file or directory/.test(String(error)) ? false : (error as Error);
  }
}
