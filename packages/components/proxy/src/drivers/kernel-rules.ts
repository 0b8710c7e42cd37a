// The kernel's service rules: what is installed, and moving it to what is wanted.
//
// K1. The kernel has what the ledger says; after a failure that is unknown and the next sync is a full one.
// K2. Syncs run one at a time.
import type { Logger } from "@lenj/base";
import { NftTables } from "@lenj/component-base";
import { wordsOf } from "../core/ip-family.js";
import { formatRemembered, formatRemoval } from "../core/nft-table.js";
import { RuleLedger } from "../core/rule-ledger.js";
import { formatFullSync, formatIncrement, planPart, type RulePlanOptions, type RuleSet, tableName } from "../core/rule-plan.js";
import type { ServicePort } from "../core/service-map.js";
import { feed, startWaiting } from "./commands.js";
import { kernelFamilies } from "./kernel-families.js";

/** With so many Services a proxy is large enough for the start of a program to take a third of a change. */
const manyServices = 500;

export class KernelRules {
  readonly #ledger = new RuleLedger();
  readonly #tables = new NftTables();
  #isInstalled = false;
  /** An nft that waits for the next script. */
  #waiting: ((script: string) => Promise<string>) | undefined;

  constructor(
    readonly logger: Logger,
    readonly options: RulePlanOptions,
  ) {}

  /** Takes the ports of the Services that changed, none for one that is gone. Returns whether any rule did. Rejects when the kernel refused. */
  async syncRules(portsByService: ReadonlyMap<string, readonly ServicePort[]>): Promise<boolean> {
    const { options } = this;
    const parts = [...portsByService].map(([service, ports]) => [service, ports.map((port) => planPart(port, options))] as const);
    const { before, after } = this.#ledger.replace(new Map(parts));
    if (this.#isInstalled) {
      const script = formatIncrement(before, after, options.family);
      if (script === "") return false;
      try {
        await this.#execute(script);
        return true;
      } catch (error) {
        // In a rootless lab, that happens to every large change.
        this.logger.info("Partial sync refused, replacing everything", { error });
        this.#isInstalled = false;
      }
    }
    const whole = this.#ledger.whole();
    await this.#tables.execute(formatFullSync(whole, options) + (await this.#remembered(whole)));
    this.#isInstalled = true;
    return true;
  }

  canary(): string | undefined {
    return this.#isInstalled ? `${wordsOf[this.options.family ?? "IPv4"].ip} ${tableName} nat-prerouting` : undefined;
  }

  forget(): void {
    this.#isInstalled = false;
  }

  /** Clients stay with their endpoints when the table is replaced, as at each start. */
  async #remembered(rules: RuleSet): Promise<string> {
    if (rules.affinitySets.size === 0) return "";
    const family = wordsOf[this.options.family ?? "IPv4"].ip;
    try {
      return formatRemembered({ family, name: tableName }, rules, await feed("nft", ["-j", "list", "sets", family], ""));
    } catch (error) {
      this.logger.warn("Clients with session affinity may get other endpoints", { error });
      return "";
    }
  }

  /** The rules stay. */
  close(): void {
    this.#waiting?.("").catch(() => {}); // It had nothing to do.
    this.#waiting = undefined;
  }

  async #execute(script: string): Promise<void> {
    const run = this.#waiting ?? startWaiting("nft", ["-f", "-"]);
    this.#waiting = undefined;
    await run(this.#tables.withKernelNames(script));
    if (this.#ledger.size >= manyServices) this.#waiting = startWaiting("nft", ["-f", "-"]);
  }
}

/** Removes the service rules, those of earlier versions too. Flows that are under way go on. */
export async function removeServiceRules(): Promise<void> {
  await feed("nft", ["-f", "-"], kernelFamilies.map((family) => formatRemoval({ family: wordsOf[family].ip, name: tableName })).join(""));
}

/** Some kernels, such as Docker Desktop's, are built without nft_numgen. `--check` asks the kernel and changes nothing. */
export function probeNumgen(): Promise<boolean> {
  return feed("nft", ["--check", "-f", "-"], "table ip lenj-probe { chain probe { numgen random mod 2 0; }; }\n").then(
    () => true,
    () => false,
  );
}
