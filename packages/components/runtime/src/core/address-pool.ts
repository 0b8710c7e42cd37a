// Allocates pod IPs from the node's pod CIDR.
//
// A1. The network address, the broadcast address and the first address (the gateway) are never allocated.
// A2. Allocation is round-robin, so a released address is reused as late as possible.
// Upstream: the CNI plugin host-local.

import { attempt, formatIP, parseIP, parseIPRange } from "@lenj/base";
import { RuntimeError } from "./errors.js";
import type { IPv4 } from "./launch/netlink.js";

export interface AddressRange {
  readonly base: number;
  readonly prefixBits: number;
}

/** Parses "10.244.1.0/24". Throws RuntimeError INVALID_ARGUMENT. */
export function parseAddressRange(text: string): AddressRange {
  const range = attempt(() => parseIPRange(text));
  if (range?.family === "IPv4" && range.size >= 8n) return { base: Number(range.first), prefixBits: 32 - Math.log2(Number(range.size)) };
  throw new RuntimeError("INVALID_ARGUMENT", `invalid pod CIDR "${text}": must be an IPv4 range of at least 8 addresses`);
}

function ipFromNumber(value: number): IPv4 {
  return [(value >>> 24) & 255, (value >>> 16) & 255, (value >>> 8) & 255, value & 255];
}

export class AddressPool {
  readonly #used = new Map<number, string>();
  #next = 2;

  constructor(readonly range: AddressRange) {}

  get gateway(): IPv4 {
    return ipFromNumber(this.range.base + 1);
  }

  /** Addresses that pods can have. */
  get capacity(): number {
    return 2 ** (32 - this.range.prefixBits) - 3;
  }

  /** Takes the next free address for `owner`. Throws RuntimeError RESOURCE_EXHAUSTED when there is none. */
  allocate(owner: string): { ip: IPv4; offset: number } {
    for (let tried = 0; tried < this.capacity; tried++) {
      const offset = this.#next;
      this.#next = offset - 1 >= this.capacity ? 2 : offset + 1;
      if (this.#used.has(offset)) continue;
      this.#used.set(offset, owner);
      return { ip: ipFromNumber(this.range.base + offset), offset };
    }
    throw new RuntimeError(
      "RESOURCE_EXHAUSTED",
      `no IP addresses available in range set: ${formatIP(BigInt(this.range.base), "IPv4")}/${this.range.prefixBits}`,
    );
  }

  /** Marks the address of a sandbox that was found at startup as allocated. Returns false if it is invalid or outside this range. */
  adopt(owner: string, ip: IPv4 | string): boolean {
    const address = parseIP(typeof ip === "string" ? ip : ip.join("."));
    if (address?.family !== "IPv4") return false;
    const offset = Number(address.value) - this.range.base;
    if (offset < 2 || offset - 1 > this.capacity) return false;
    this.#used.set(offset, owner);
    this.#next = offset - 1 >= this.capacity ? 2 : offset + 1;
    return true;
  }

  release(owner: string): void {
    for (const [offset, current] of this.#used) if (current === owner) this.#used.delete(offset);
  }
}
