// Allocates IPv4 addresses from a CIDR round-robin, so that a released address is not reused soon.
import { formatIP, parseIP, parseIPRange } from "@lenj/base";

export interface SavedRange {
  readonly range: string;
  readonly taken: readonly number[];
  readonly next: number;
}

export class AddressRange {
  readonly #first: number;
  readonly #count: number;
  readonly #taken = new Set<number>();
  #next = 0;

  /** `range`: "10.244.3.0/24"; of several, joined by commas, the first IPv4 one counts. */
  constructor(readonly range: string) {
    const { first, size } = parseIPRange(range.split(",").find((part) => !part.includes(":")) ?? "0.0.0.0/32");
    this.#first = Number(first) + 2;
    // Neither the network itself, nor its bridge, nor its broadcast address.
    this.#count = Math.max(Number(size) - 3, 0);
  }

  static restore({ range, taken, next }: SavedRange): AddressRange {
    const addresses = new AddressRange(range);
    for (const offset of taken) addresses.#taken.add(offset);
    addresses.#next = next;
    return addresses;
  }

  save(): SavedRange {
    return { range: this.range, taken: [...this.#taken], next: this.#next };
  }

  /** Undefined: all are taken. */
  take(): string | undefined {
    if (this.#taken.size >= this.#count) return undefined;
    while (this.#taken.has(this.#next)) this.#next = (this.#next + 1) % this.#count;
    const offset = this.#next;
    this.#taken.add(offset);
    this.#next = (offset + 1) % this.#count;
    return formatIP(BigInt(this.#first + offset), "IPv4");
  }

  giveBack(address: string | undefined): void {
    if (address === undefined) return;
    this.#taken.delete(Number(parseIP(address)?.value) - this.#first);
  }
}
