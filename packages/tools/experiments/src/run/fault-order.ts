// Keeps faults and steps in the order that the file gives them. An injection takes time, and a fault's duration counts from its end.
//
// O1. An entry waits until the faults before it are in effect, and until those have ended that were planned to end by its time.
// O2. Faults with the same time are injected concurrently, but one that kills waits for those before it that do not.
// O3. A fault that waits for its target, or for a graceful stop, holds up nothing. `findLostOverlaps` tells what that has changed.
import { type Clock, delay } from "@lenj/base";
import { faultDescriptors, isLasting } from "@lenj/faults";
import type { Step } from "../experiment.js";
import { seconds } from "../judge/findings.js";
import type { FaultRecord, Span } from "../record.js";
import type { PlannedFault } from "../schedule.js";
import type { FaultLog } from "./fault-log.js";

const pollMs = 25;
/** Of the time that two faults were planned to share. */
const overlapShareMin = 0.25;
/** The lab may have stopped, or be unable to inject or clear a fault. */
const overdueMsMax = 10_000;

type Entry = PlannedFault | Step;

const isFault = (entry: Entry): entry is PlannedFault => "faults" in entry;
const kills = ({ faults }: PlannedFault): boolean => faults.some(({ type }) => faultDescriptors[type].terminates);
const isGradual = ({ faults }: PlannedFault): boolean =>
  faults.some((fault) => fault.type === "restart" || "graceful" in fault || ("signal" in fault && fault.signal !== "SIGKILL"));
const endOf = ({ atMs, forMs = Number.POSITIVE_INFINITY }: PlannedFault): number => atMs + forMs;

export class FaultOrder {
  /** The faults that are due and have not ended. They have `ids` once they are injected. */
  readonly #open = new Map<PlannedFault, { readonly ids?: readonly string[]; readonly overdueMs: number }>();

  constructor(
    readonly log: Pick<FaultLog, "update" | "isActive">,
    readonly clock: Clock,
  ) {}

  /** Call it when the entry is due, in the planned order. */
  async awaitTurn(entry: Entry, signal: AbortSignal): Promise<void> {
    if (entry.when !== undefined) return;
    const earlier = [...this.#open.keys()];
    const toEnd = earlier.filter((one) => endOf(one) <= entry.atMs);
    const toBegin = earlier.filter((one) => !isGradual(one) && (one.atMs < entry.atMs || !isFault(entry) || (kills(entry) && !kills(one))));
    if (isFault(entry)) this.#open.set(entry, { overdueMs: Number.POSITIVE_INFINITY });
    const lasts = (): boolean => toEnd.some((one) => this.#isOpen(one));
    for (;;) {
      if (lasts()) await this.log.update();
      if (!lasts() && !toBegin.some((one) => this.#isOpen(one) && this.#open.get(one)?.ids === undefined)) break;
      await delay(this.clock, lasts() ? 4 * pollMs : pollMs, signal);
    }
    if (isFault(entry)) this.#open.set(entry, { overdueMs: this.clock.monotonicMs() + overdueMsMax });
  }

  /** O3 */
  onRefused(planned: PlannedFault): void {
    this.#open.delete(planned);
  }

  onInjected(planned: PlannedFault, ids: readonly string[]): void {
    const { when, forMs } = planned;
    if (when !== undefined || forMs === undefined) this.#open.delete(planned);
    else this.#open.set(planned, { ids, overdueMs: this.clock.monotonicMs() + forMs + overdueMsMax });
  }

  #isOpen(planned: PlannedFault): boolean {
    const { ids, overdueMs = 0 } = this.#open.get(planned) ?? {};
    if (this.clock.monotonicMs() > overdueMs || ids?.some((id) => this.log.isActive(id)) === false) this.#open.delete(planned);
    return this.#open.has(planned);
  }
}

export interface Happened {
  readonly entry: Entry;
  readonly span: Span & Pick<FaultRecord, "earlyEnd">;
}

type HappenedFault = Happened & { readonly entry: PlannedFault };

const plannedEndOf = ({ entry, span }: HappenedFault): number => (entry.forMs === undefined ? span.untilMs : endOf(entry));

/** A fault that has lasted for as long as was planned. */
const isSteady = (one: Happened): one is HappenedFault =>
  isFault(one.entry) && one.entry.faults.some(isLasting) && (one.entry.until ?? one.span.earlyEnd) === undefined;

/** The entries that were planned to begin during a fault, and missed it. `all` is in the planned order. Chance demands no overlap. */
export function findLostOverlaps(all: readonly Happened[]): string[] {
  const timed = all.filter(({ entry }) => entry.when === undefined);
  const found: string[] = [];
  const isOptional = (entry: Entry): boolean => isFault(entry) && (entry.path[0] === "random" || entry.isRepeated === true);
  const timeOf = ({ name, fromMs, untilMs }: Span): string => `"${name}" (${seconds(fromMs)} to ${seconds(untilMs)})`;
  for (const [at, first] of timed.entries()) {
    if (!isSteady(first)) continue;
    const { entry, span } = first;
    const endMs = plannedEndOf(first);
    for (let next = at + 1, later = timed[next]; later !== undefined && later.entry.atMs < endMs; later = timed[++next]) {
      const plannedMs = isSteady(later) ? Math.min(endMs, plannedEndOf(later)) - later.entry.atMs : 0;
      const overlapMs = Math.min(span.untilMs, later.span.untilMs) - Math.max(span.fromMs, later.span.fromMs);
      if (overlapMs < overlapShareMin * plannedMs && !isOptional(entry) && !isOptional(later.entry) && !entry.allow?.includes("early-end"))
        found.push(
          `${timeOf(later.span)} was planned to overlap with the fault ${timeOf(span)}, but one of them was late. Plan a longer overlap, or give that fault \`allow: early-end\`.`,
        );
    }
  }
  return found;
}
