// Keeps each setting of a backend equal to the sum of its active faults.
//
// Owns:  what the backend was last told about each setting.
import { semanticEqual } from "@lenj/apimachinery";
import { combineFaults, type Fault, type FaultType, faultDescriptors, scopeOf, settingOf } from "@lenj/faults";
import { type ObjectFaultHandler, PartialChangeError } from "../backends/backend.js";

export type Handler = ObjectFaultHandler<FaultType>;

/** A pod applies each of its faults separately. */
export const groupOf = (fault: Fault): unknown => (scopeOf(fault.target) === "pod" ? fault : settingOf(fault));

export class FaultSettings {
  readonly #applied = new Map<unknown, Fault>();
  /** The groups whose last injection failed, so that their state is unknown. */
  readonly #unsure = new Set<unknown>();

  /** False while the faults of the group cancel each other out. */
  isApplied(fault: Fault): boolean {
    return this.#applied.has(groupOf(fault));
  }

  /** `others` are the rest of the fault's group. After a PartialChangeError, the fault must be removed. */
  async add(fault: Fault, others: readonly Fault[], handler: Handler): Promise<void> {
    const sum = combineFaults([...others, fault]);
    await this.#apply(groupOf(fault), sum, handler).catch((error: unknown) => {
      if (others.length === 0 && !(error instanceof PartialChangeError)) throw error;
      // The former sum may have been taken down already.
      this.#applied.set(groupOf(fault), sum ?? fault);
      this.#unsure.add(groupOf(fault));
      throw error instanceof PartialChangeError ? error : new PartialChangeError(error);
    });
  }

  async remove(fault: Fault, others: readonly Fault[], handler: Handler): Promise<void> {
    const sum = combineFaults(others);
    // What is held down stays down, and must not be killed again.
    if (sum !== undefined && faultDescriptors[fault.type].terminates) this.#applied.set(groupOf(fault), sum);
    else await this.#apply(groupOf(fault), sum, handler);
  }

  /** Something else has ended the faults of the group. */
  forget(fault: Fault): void {
    this.#applied.delete(groupOf(fault));
  }

  async #apply(group: unknown, sum: Fault | undefined, handler: Handler): Promise<void> {
    const applied = this.#applied.get(group);
    if (sum === undefined) {
      if (applied !== undefined) await handler.clear(applied);
      this.#applied.delete(group);
    } else if (this.#unsure.has(group) || !semanticEqual(sum, applied)) {
      await handler.inject(sum);
      this.#applied.set(group, sum);
    }
    this.#unsure.delete(group);
  }
}
