// The two families of addresses, and how the kernel's rules call them. Each has tables of its own. Pure.
import type { IPFamily } from "@lenj/base";

export type { IPFamily };
export const ipFamilies: readonly IPFamily[] = ["IPv4", "IPv6"];

/** Of an address or a range. */
export const familyOf = (text: string): IPFamily => (text.includes(":") ? "IPv6" : "IPv4");

/** `ip` matches the headers of its packets, and names its tables. */
export const wordsOf = {
  IPv4: { ip: "ip", addressType: "ipv4_addr" },
  IPv6: { ip: "ip6", addressType: "ipv6_addr" },
} as const;

/** The range of a family among several separated by commas; empty when there is none. */
export function rangeOf(ranges: string, family: IPFamily): string {
  return (
    ranges
      .split(",")
      .map((range) => range.trim())
      .find((range) => range !== "" && familyOf(range) === family) ?? ""
  );
}

export const formatEndpoint = ({ ip, port }: { readonly ip: string; readonly port: number }): string =>
  ip.includes(":") ? `[${ip}]:${port}` : `${ip}:${port}`;

/** An address within a name of the kernel's rules, which has neither colons nor dots at its end. */
export const nameOfAddress = (ip: string): string => ip.replaceAll(":", "_");
