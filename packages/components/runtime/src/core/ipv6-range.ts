// A pod's IPv6 address has the same offset in the IPv6 CIDR as its IPv4 address in the IPv4 CIDR, so one pool allocates both.
import { attempt, formatIP, type IPRange, parseIPRange } from "@lenj/base";
import { RuntimeError } from "./errors.js";

/** Of a node's IPv4 range at most so many addresses are in use. */
const addressesMin = 2n ** 16n;

/** Parses "fd00:1::/64". Throws RuntimeError INVALID_ARGUMENT. */
export function parseIPv6Range(text: string): IPRange {
  const range = attempt(() => parseIPRange(text));
  if (range?.family === "IPv6" && range.size >= addressesMin) return range;
  throw new RuntimeError("INVALID_ARGUMENT", `invalid pod CIDR "${text}": must be an IPv6 range of at least ${addressesMin} addresses`);
}

export interface IPv6 {
  readonly text: string;
  readonly bytes: readonly number[];
}

/** The address so many places after the first one. */
export function addressAt({ first }: IPRange, offset: number): IPv6 {
  const value = first + BigInt(offset);
  const bytes = Array.from({ length: 16 }, (_, position) => Number((value >> BigInt(120 - position * 8)) & 0xffn));
  return { text: formatIP(value, "IPv6"), bytes };
}
