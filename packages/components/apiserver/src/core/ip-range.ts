// What the api-server gives out of ranges of addresses.
import { formatIP, type IPRange, parseIP } from "@lenj/base";

export { formatIP, type IPFamily, type IPRange, parseIP, parseIPRange } from "@lenj/base";

/** Neither this machine, nor its own network alone, nor many at once. False for what is no address. Source: Go's net.IP.IsGlobalUnicast. */
export function isGlobalUnicast(text: string): boolean {
  const mapped = /^::ffff:([\d.]+)$/i.exec(text)?.[1] ?? text;
  const address = parseIP(mapped);
  if (address === undefined) return false;
  const { value } = address;
  // IPv4 in the form of IPv6 is IPv4.
  if (address.family === "IPv6" && value >> 32n === 0xffffn) return isGlobalUnicast(formatIP(value & 0xffff_ffffn, "IPv4"));
  if (address.family === "IPv6") return value > 1n && value >> 118n !== 0x3fan && value >> 120n !== 0xffn;
  const first = value >> 24n;
  const isSpecial = value === 0n || value === 0xffff_ffffn || first === 127n || value >> 16n === 0xa9fen;
  return !isSpecial && first >> 4n !== 0xen;
}

/** Addresses that may be given out: neither the network's own nor, for IPv4, its broadcast address. */
export function usableAddresses(range: IPRange): { first: bigint; count: bigint } {
  const reserved = range.family === "IPv4" ? 2n : 1n;
  return range.size <= reserved ? { first: range.first, count: 0n } : { first: range.first + 1n, count: range.size - reserved };
}

export function isUsable(range: IPRange, value: bigint): boolean {
  const { first, count } = usableAddresses(range);
  return value >= first && value < first + count;
}

/**
 * The lower part of a range is left to addresses that are asked for by name, so that chosen ones rarely collide with them.
 * Source: KEP-3070, max(16, min(256, size/16)).
 */
export function staticBand(count: bigint): bigint {
  if (count <= 16n) return 0n;
  const share = count / 16n;
  const offset = share < 16n ? 16n : share > 256n ? 256n : share;
  return offset >= count ? 0n : offset;
}
