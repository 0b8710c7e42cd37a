// Keeps apart the faults that the file keeps apart. A fault's duration counts from its injection, so one that is late would overlap the next.
import { type Clock, delay } from "@lenj/base";
import type { PlannedFault } from "../schedule.js";
import type { FaultLog } from "./fault-log.js";

const pollMs = 50;
/** The lab may have stopped, or be unable to clear a fault. */
const overdueMsMax = 10_000;

export class FaultOrder {
  /** Undefined until it is injected. */
  readonly #open = new Map<PlannedFault, { readonly ids: readonly string[]; readonly overdueMs: number } | undefined>();

  constructor(
    readonly log: Pick<FaultLog, "update" | "isActive">,
    readonly clock: Clock,
  ) {}

  /** Resolves when the faults have ended that were planned to end before this one begins. */
  async awaitTurn(planned: PlannedFault, signal: AbortSignal): Promise<void> {
    if (planned.when !== undefined) return;
    const earlier = [...this.#open.keys()].filter(({ atMs, forMs = Infinity }) => atMs + forMs <= planned.atMs);
    if (planned.forMs !== undefined) this.#open.set(planned, undefined);
    const isBlocked = (): boolean => earlier.some((one) => this.#isOpen(one));
    while (isBlocked()) {
      await this.log.update();
      if (isBlocked()) await delay(this.clock, pollMs, signal);
    }
  }

  /** A fault that waits for its target, or has failed, holds up no other. */
  onRefused(planned: PlannedFault): void {
    this.#open.delete(planned);
  }

  onInjected(planned: PlannedFault, ids: readonly string[]): void {
    const { when, forMs } = planned;
    if (when === undefined && forMs !== undefined)
      this.#open.set(planned, { ids, overdueMs: this.clock.monotonicMs() + forMs + overdueMsMax });
  }

  #isOpen(planned: PlannedFault): boolean {
    const injected = this.#open.get(planned);
    if (injected && (this.clock.monotonicMs() > injected.overdueMs || !injected.ids.some((id) => this.log.isActive(id))))
      this.#open.delete(planned);
    return this.#open.has(planned);
  }
}
