// Keeps the kernel's rules equal to the partitions and the packet loss that were requested. Hosts are named by their ports on the bridge.
import { randomBytes } from "node:crypto";
import { run, tryRun } from "../../../../host/drivers/run.js";
import { bridgePort, bridgeTable, type Drops, formatBridgeRules, formatReceiverRules } from "../filter-rules.js";

export class PacketFilter {
  readonly #blocked = new Map<string, Drops["blocked"][number]>();
  #lossPercent: Drops["lossPercent"] = new Map();
  readonly #macs = new Map<string, string>();
  /** By port: the host's network namespace, and the rules that it has. */
  readonly #receivers = new Map<string, { readonly namespace?: string; rules?: string }>([[bridgePort, {}]]);
  #applying: Promise<unknown> = Promise.resolve();

  private constructor(readonly hasBridgeFamily: boolean) {}

  static async create(): Promise<PacketFilter> {
    return new PacketFilter((await tryRun("nft", ["-f", "-"], { input: bridgeTable })).code === 0);
  }

  /** The option of `ip link add` for the interface behind a port, if the rules depend on its MAC address. */
  addressOption(port: string): string {
    if (this.hasBridgeFamily) return "";
    if (!this.#macs.has(port)) this.#macs.set(port, `02${randomBytes(5).toString("hex").replace(/../g, ":$&")}`);
    return `address ${this.#macs.get(port)}`;
  }

  async onAttached(port: string, namespace: string): Promise<void> {
    this.#receivers.set(port, { namespace });
    if (this.#blocked.size + this.#lossPercent.size > 0) await this.#apply();
  }

  async onDetached(port: string): Promise<void> {
    this.#receivers.delete(port);
    await this.#applying;
  }

  async setBlocked(from: string, to: string, isBlocked: boolean): Promise<void> {
    if (isBlocked) {
      this.#checkLocal([from, to]);
      this.#blocked.set(`${from} ${to}`, [from, to]);
    } else this.#blocked.delete(`${from} ${to}`);
    await this.#apply();
  }

  /** Leaves what is blocked to or from the bridge itself. */
  async unblockHosts(): Promise<void> {
    for (const [key, pair] of this.#blocked) if (!pair.includes(bridgePort)) this.#blocked.delete(key);
    await this.#apply();
  }

  async setLoss(lossPercent: Drops["lossPercent"]): Promise<void> {
    this.#checkLocal([...lossPercent.keys()]);
    this.#lossPercent = lossPercent;
    await this.#apply();
  }

  #checkLocal(ports: readonly string[]): void {
    if (!this.hasBridgeFamily && !ports.every((port) => this.#macs.has(port)))
      throw new Error("Cannot drop the packets of a remote host: this kernel lacks the nftables bridge family. See `lenj doctor`.");
  }

  #apply(): Promise<void> {
    const applied = this.#applying.then(async () => {
      const drops: Drops = { blocked: [...this.#blocked.values()], lossPercent: this.#lossPercent };
      if (this.hasBridgeFamily) return void (await run("nft", ["-f", "-"], { input: formatBridgeRules(drops) }));
      for (const [port, receiver] of this.#receivers) {
        const rules = formatReceiverRules(port, drops, (sender) => this.#macs.get(sender) ?? "");
        if (rules === receiver.rules) continue;
        const enter = receiver.namespace === undefined ? [] : [`--net=/run/netns/${receiver.namespace}`];
        await run("nsenter", [...enter, "--", "nft", "-f", "-"], { input: rules });
        receiver.rules = rules;
      }
    });
    this.#applying = applied.catch(() => {}); // The caller gets the error.
    return applied;
  }
}
