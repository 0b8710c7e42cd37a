// Addresses of a fake node's pods: those of its range in turn, so that one is not used again soon.
export class AddressRange {
  readonly #first: number;
  readonly #count: number;
  readonly #taken = new Set<number>();
  #next = 0;

  /** `range`: "10.244.3.0/24"; of several, joined by commas, the first IPv4 one counts. */
  constructor(readonly range: string) {
    const [address = "", bits = "32"] = (range.split(",").find((part) => !part.includes(":")) ?? "").split("/");
    this.#first = address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) + 2;
    // Neither the network itself, nor its bridge, nor its broadcast address.
    this.#count = Math.max(2 ** (32 - Number(bits)) - 3, 0);
  }

  /** Undefined: all are taken. */
  take(): string | undefined {
    if (this.#taken.size >= this.#count) return undefined;
    while (this.#taken.has(this.#next)) this.#next = (this.#next + 1) % this.#count;
    const offset = this.#next;
    this.#taken.add(offset);
    this.#next = (offset + 1) % this.#count;
    const number = this.#first + offset;
    return [24, 16, 8, 0].map((shift) => Math.floor(number / 2 ** shift) % 256).join(".");
  }

  giveBack(address: string | undefined): void {
    if (address === undefined) return;
    this.#taken.delete(address.split(".").reduce((sum, part) => sum * 256 + Number(part), 0) - this.#first);
  }
}
