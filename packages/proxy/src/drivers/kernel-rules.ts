// The kernel's service rules: what is installed, and moving it to what is wanted.
//
// K1. The kernel has what the ledger says; after a failure that is unknown and the next sync is a full one.
// K2. Syncs run one at a time.
import type { Logger } from "@lenj/base";
import { wordsOf } from "../core/ip-family.js";
import { formatRemoval } from "../core/nft-table.js";
import { RuleLedger } from "../core/rule-ledger.js";
import { formatFullSync, formatIncrement, planPart, type RulePlanOptions, tableName } from "../core/rule-plan.js";
import type { ServicePort } from "../core/service-map.js";
import { feed } from "./commands.js";
import { kernelFamilies } from "./kernel-families.js";

export class KernelRules {
  readonly #ledger = new RuleLedger();
  #isInstalled = false;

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
        await feed("nft", ["-f", "-"], script);
        return true;
      } catch (error) {
        this.logger.warn("Partial sync refused, replacing everything", { error });
        this.#isInstalled = false;
      }
    }
    await feed("nft", ["-f", "-"], formatFullSync(this.#ledger.whole(), options));
    this.#isInstalled = true;
    return true;
  }
}

/** Removes the service rules, those of earlier versions too. Flows that are under way go on. */
export async function removeServiceRules(): Promise<void> {
  await feed("nft", ["-f", "-"], kernelFamilies.map((family) => formatRemoval({ family: wordsOf[family].ip, name: tableName })).join(""));
}
