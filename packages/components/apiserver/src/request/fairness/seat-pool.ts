// Seats that priority levels lend to each other.
//
// SP1. A level lends only what it may of its own seats, and only those that it does not use.
// SP2. A seat that becomes free goes first to who has the least of what is its own; nobody borrows what its owner waits for.
// SP3. A level that serves no request admits one, even if it has no seats.
// Upstream moves the levels' limits every ten seconds by what they used; here a seat changes hands when it is asked for.
// Source: KEP-1040; k8s.io/apiserver pkg/util/flowcontrol/apf_controller.go.
export interface SeatLimits {
  /** Its own; undefined: no limit, and nothing to lend. */
  readonly seats: number | undefined;
  /** How many of them others may have. */
  readonly lendable?: number;
  /** How many it may have of others. */
  readonly borrowable?: number;
}

export interface SeatHolder {
  readonly limits: SeatLimits;
  readonly inUse: number;
  readonly isWaiting: boolean;
  /** Seats who waits, as far as there is room. */
  fill(): void;
}

export class SeatPool {
  readonly #holders = new Set<SeatHolder>();

  add(holder: SeatHolder): void {
    this.#holders.add(holder);
  }

  delete(holder: SeatHolder): void {
    this.#holders.delete(holder);
  }

  /** Whether the holder may take one more. */
  hasRoomFor(holder: SeatHolder): boolean {
    const { inUse, limits } = holder;
    const { seats, lendable = 0, borrowable = 0 } = limits;
    if (seats === undefined || inUse === 0 || inUse < seats - lendable) return true;
    if (inUse >= seats + borrowable) return false;
    let all = 0;
    let taken = 1;
    for (const other of this.#holders) {
      const own = other.limits.seats;
      if (own === undefined) continue;
      all += own;
      taken += other === holder ? inUse : Math.max(other.inUse, own - (other.limits.lendable ?? 0));
      if (inUse >= seats && other !== holder && other.isWaiting && other.inUse < own) return false;
    }
    return taken <= all;
  }

  onFreeSeat(): void {
    const waiting = [...this.#holders].filter(({ isWaiting }) => isWaiting);
    const part = ({ inUse, limits: { seats = 0 } }: SeatHolder): number => inUse / Math.max(seats, 1);
    for (const holder of waiting.sort((a, b) => part(a) - part(b))) holder.fill();
  }
}
