// Addresses that load balancers of a lab may have.
//
// AP1. No two owners hold one address at a time, and no owner holds two.
import { formatIP, parseIP, parseIPRange } from "@lenj/base";

export class AddressPool {
  readonly #first: bigint;
  readonly #count: number;
  readonly #owners = new Map<string, string>();
  readonly #held = new Map<string, string>();
  #next = 0;

  /** `range`: "10.200.64.0/18". Its first and last address are nobody's. */
  constructor(range: string) {
    const { first, size } = parseIPRange(range.includes("/") ? range : `${range}/32`);
    this.#first = first + 1n;
    this.#count = Math.max(Number(size) - 2, 0);
  }

  holds(address: string): boolean {
    const parsed = parseIP(address);
    if (parsed?.family !== "IPv4") return false;
    const offset = parsed.value - this.#first;
    return offset >= 0n && offset < BigInt(this.#count);
  }

  /** In place of the one that the owner has. False: it is another's, or not of the range. */
  claim(address: string, owner: string): boolean {
    if (!this.holds(address) || (this.#owners.get(address) ?? owner) !== owner) return false;
    if (this.#held.get(owner) !== address) this.release(owner);
    this.#owners.set(address, owner);
    this.#held.set(owner, address);
    return true;
  }

  /** Undefined: all are taken. They are given out in turn, so that one rests after use. An owner keeps the one that it holds. */
  take(owner: string): string | undefined {
    // A status update that seemed to fail may have published it.
    if (this.#held.has(owner)) return this.#held.get(owner);
    for (let tried = 0; tried < this.#count; tried++) {
      const offset = (this.#next + tried) % this.#count;
      const address = formatIP(this.#first + BigInt(offset), "IPv4");
      if (!this.claim(address, owner)) continue;
      this.#next = (offset + 1) % this.#count;
      return address;
    }
    return undefined;
  }

  release(owner: string): void {
    this.#owners.delete(this.#held.get(owner) ?? "");
    this.#held.delete(owner);
  }
}
