// Makes the kernel forget connections to endpoints that are gone.
import { networkInterfaces } from "node:os";
import type { Logger } from "@lenj/base";
import { forgetFlows, listFlows } from "@lenj/syscalls/flows";
import type { IPFamily } from "../core/ip-family.js";
import type { ServicePort } from "../core/service-map.js";
import { hasLostEndpoint, hasNewUDPTarget, planStaleFlows } from "../core/stale-flows.js";

const localAddresses = (): string[] => Object.values(networkInterfaces()).flatMap((all = []) => all.map(({ address }) => address));

export class FlowCleaner {
  readonly #portsByService = new Map<string, readonly ServicePort[]>();
  /** Flows of an earlier proxy may lead anywhere. */
  #isFirst = true;
  #hasWarned = false;

  constructor(
    readonly logger: Logger,
    readonly family: IPFamily = "IPv4",
  ) {}

  /**
   * Takes the ports of the Services that changed, none for one that is gone, after the rules were brought to them; new connections then find
   * their way. Returns how many flows were forgotten. Without `nodeIPs`, all local addresses serve node ports.
   */
  async clean(changed: ReadonlyMap<string, readonly ServicePort[]>, nodeIPs?: readonly string[]): Promise<number> {
    const before = [...changed.keys()].flatMap((service) => this.#portsByService.get(service) ?? []);
    const ports = [...changed.values()].flat();
    for (const [service, own] of changed) {
      if (own.length === 0) this.#portsByService.delete(service);
      else this.#portsByService.set(service, own);
    }
    const isNeeded = this.#isFirst || hasLostEndpoint(before, ports) || hasNewUDPTarget(before, ports);
    this.#isFirst = false;
    if (!isNeeded) return 0;
    try {
      const stale = planStaleFlows(ports, await listFlows(this.family), nodeIPs ?? localAddresses());
      await forgetFlows(this.family, stale);
      return stale.length;
    } catch (error) {
      // Where the kernel lets nobody ask, it will not do so the next time either.
      if (!this.#hasWarned)
        this.logger.warn("Connections to endpoints that are gone last until they time out", { error: (error as Error).message });
      this.#hasWarned = true;
      return 0;
    }
  }
}
