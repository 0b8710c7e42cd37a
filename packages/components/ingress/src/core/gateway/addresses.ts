// Gives each Gateway an address of its own. Pure.
//
// G1. A Gateway keeps its address for as long as it exists, unless its spec asks for another.
import { formatIP, type IPRange } from "@lenj/base";
import { isInRanges } from "../access.js";
import type { Problem } from "../objects.js";
import type { Gateway } from "./types.js";

export interface AddressView {
  /** The shared address. */
  readonly address: string;
  /** Undefined: Gateways have only the shared address. */
  readonly gatewayRange?: IPRange | undefined;
  /** Of the last plan, by UID: the status may not show them yet. */
  readonly assigned: ReadonlyMap<string, string>;
}

/** `gateways`: the oldest first. */
export function assignAddresses(gateways: readonly Gateway[], view: AddressView): Map<Gateway, string | Problem> {
  const { gatewayRange: range, address: shared } = view;
  const result = new Map<Gateway, string | Problem>();
  const taken = new Set<string>();
  const take = (gateway: Gateway, address: string | undefined): boolean => {
    if (address === undefined || range === undefined || taken.has(address) || !isInRanges(address, [range])) return false;
    taken.add(address);
    result.set(gateway, address);
    return true;
  };
  const requestsOf = ({ spec }: Gateway): string[] => [...new Set((spec.addresses ?? []).flatMap(({ value }) => value || []))];
  // G1.
  for (const gateway of gateways) {
    const current = view.assigned.get(gateway.metadata?.uid ?? "") ?? gateway.status?.addresses?.[0]?.value;
    if (requestsOf(gateway).every((requested) => requested === current)) take(gateway, current);
  }
  for (const gateway of gateways) {
    const [requested, ...more] = requestsOf(gateway);
    if (result.has(gateway) || requested === undefined) continue;
    if (more.length === 0 && requested === shared) result.set(gateway, shared);
    else if (more.length > 0 || !take(gateway, requested)) {
      const message = `spec.addresses must be one address: ${range === undefined ? "" : `a free one in ${range.text}, or `}${shared}`;
      result.set(gateway, { reason: "AddressNotUsable", message });
    }
  }
  let offset = 1n;
  for (const gateway of gateways.filter((one) => !result.has(one))) {
    if (range === undefined) result.set(gateway, shared);
    else {
      while (offset < range.size - 1n && !take(gateway, formatIP(range.first + offset, range.family))) offset++;
      if (!result.has(gateway)) result.set(gateway, { reason: "AddressNotAssigned", message: `all addresses in ${range.text} are in use` });
    }
  }
  return result;
}
