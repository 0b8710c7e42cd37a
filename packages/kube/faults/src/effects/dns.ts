// Which queries a DNS fault selects, and its wrong addresses. Pure.
import type { Random } from "@lenj/base";
import type { DNSFaultParameters } from "../traffic.js";
import { matchesWildcard } from "./wildcard.js";

const canonical = (name: string): string => name.trim().toLowerCase().replace(/\.$/, "");

/** The newest fault that matches decides. */
export const findDNSFault = <T extends DNSFaultParameters>(faults: readonly T[], name: string): T | undefined =>
  faults.findLast(({ names = "*" }) => names.split(",").some((one) => matchesWildcard(canonical(one), canonical(name))));

/** From the ranges for benchmarks (RFC 2544, RFC 5180), so that a lab with egress sends nothing to a stranger. */
export const randomAddress = (type: "A" | "AAAA", random: Random): string =>
  type === "A" ? `198.${18 + random.below(2)}.${random.bytes(2).join(".")}` : `2001:2::${random.below(0x1_0000).toString(16)}`;
