// Hands out equal parts of an address range. Source: pkg/controller/nodeipam/ipam/cidrset.
import { formatIP, parseIPRange } from "@lenj/base";

export class CIDRSet {
  readonly #isIPv6: boolean;
  readonly #bits: number;
  readonly #base: bigint;
  readonly #nodeMaskSize: number;
  readonly #count: number;
  readonly #used = new Set<number>();
  #next = 0;

  /** Throws Error when `cidr` is not a range or smaller than one part. */
  constructor(cidr: string, nodeMaskSize: number) {
    const [address = "", mask = ""] = cidr.split("/");
    this.#isIPv6 = address.includes(":");
    this.#bits = this.#isIPv6 ? 128 : 32;
    const maskSize = Number(mask);
    if (nodeMaskSize < maskSize || nodeMaskSize > this.#bits)
      throw new Error(`node CIDR mask size ${nodeMaskSize} does not fit cluster CIDR ${cidr}`);
    this.#nodeMaskSize = nodeMaskSize;
    this.#base = parseIPRange(cidr).first;
    this.#count = 2 ** Math.min(nodeMaskSize - maskSize, 16);
  }

  /** Marks all parts that a range overlaps. */
  occupy(cidr: string): void {
    for (const part of this.#partsOf(cidr)) this.#used.add(part);
  }

  release(cidr: string): void {
    for (const part of this.#partsOf(cidr)) this.#used.delete(part);
  }

  /** Undefined: all parts are in use. Parts are used in turn, so that a freed one rests for a while. */
  allocate(): string | undefined {
    for (let tried = 0; tried < this.#count; tried += 1) {
      const part = (this.#next + tried) % this.#count;
      if (this.#used.has(part)) continue;
      this.#used.add(part);
      this.#next = (part + 1) % this.#count;
      const address = this.#base + (BigInt(part) << BigInt(this.#bits - this.#nodeMaskSize));
      return `${formatIP(address, this.#isIPv6 ? "IPv6" : "IPv4")}/${this.#nodeMaskSize}`;
    }
    return undefined;
  }

  #partsOf(cidr: string): number[] {
    if (cidr.includes(":") !== this.#isIPv6) return [];
    const { first, size } = parseIPRange(cidr);
    const partOf = (address: bigint): number => Number((address - this.#base) >> BigInt(this.#bits - this.#nodeMaskSize));
    const [from, to] = [Math.max(0, partOf(first)), Math.min(this.#count - 1, partOf(first + size - 1n))];
    return Array.from({ length: Math.max(0, to - from + 1) }, (_, offset) => from + offset);
  }
}
