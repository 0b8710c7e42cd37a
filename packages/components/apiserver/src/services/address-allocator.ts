// Cluster IPs of services. An IPAddress object named like the address is the allocation: creating it takes the address, deleting it
// gives it back, and the store lets only one creator win, however many api-servers there are.
// Source: pkg/registry/core/service/ipallocator (IPAddress allocator), KEP-1880.

import { hasReason, isStatusError } from "@lenj/apimachinery";
import type { Random } from "@lenj/base";
import { ignoring } from "@lenj/base";
import type { networkingv1 } from "@lenj/proto/k8s";
import type { ObjectReader, ObjectWriter } from "../auth/ports.js";
import { formatIP, type IPFamily, type IPRange, isUsable, parseIP, staticBand, usableAddresses } from "../core/ip-range.js";
import { kubernetesAddress, type ServiceRanges } from "./service-ranges.js";

export type AllocationErrorCode = "TAKEN" | "OUT_OF_RANGE" | "FULL";

export class AllocationError extends Error {
  override readonly name = "AllocationError";
  constructor(
    readonly code: AllocationErrorCode,
    message: string,
  ) {
    super(message);
  }
}

export interface AddressOwner {
  readonly namespace: string;
  readonly name: string;
}

const ipAddresses = { group: "networking.k8s.io", resource: "ipaddresses" } as const;
const managedBy = "ipaddress.kubernetes.io/managed-by";
const self = "ipallocator.k8s.io";

/** Others may hold addresses for objects of their own. */
export const isAllocated = ({ metadata }: networkingv1.IPAddress): boolean => metadata?.labels?.[managedBy] === self;

/** Addresses probed from one starting point before another is drawn. */
const probesPerStart = 64;
const startsMax = 1_024;

export class AddressAllocator {
  constructor(
    readonly family: IPFamily,
    private readonly tools: {
      readonly ranges: ServiceRanges;
      readonly reader: ObjectReader;
      readonly writer: ObjectWriter;
      readonly random: Random;
    },
  ) {}

  /** Takes a given address. Throws AllocationError TAKEN, OUT_OF_RANGE. As upstream, a dry run may have one that is taken. */
  async take(address: string, owner: AddressOwner, dryRun: boolean): Promise<void> {
    const parsed = parseIP(address);
    const ranges = this.tools.ranges.of(this.family);
    if (parsed === undefined || !ranges.some((range) => range.family === parsed.family && isUsable(range, parsed.value))) {
      const outside = `the provided IP (${address}) is not in the valid range. The range of valid IPs is ${ranges[0]?.text}`;
      throw new AllocationError("OUT_OF_RANGE", dryRun ? outside : "the provided network does not match the current range");
    }
    if (dryRun) return;
    const name = formatIP(parsed.value, parsed.family);
    if (this.tools.reader.get(ipAddresses, undefined, name) !== undefined || !(await this.#create(name, owner))) {
      throw new AllocationError("TAKEN", "provided IP is already allocated");
    }
  }

  /** Takes some free address. Throws AllocationError FULL. As upstream, a dry run gets the address of the network. */
  async takeAny(owner: AddressOwner, dryRun: boolean): Promise<string> {
    for (const range of this.tools.ranges.of(this.family)) {
      if (dryRun) return formatIP(range.first, range.family);
      const found = await this.#takeFrom(range, owner);
      if (found !== undefined) return found;
    }
    throw new AllocationError("FULL", "range is full");
  }

  async #takeFrom(range: IPRange, owner: AddressOwner): Promise<string | undefined> {
    const { first, count } = usableAddresses(range);
    const band = staticBand(count);
    return (await this.#search(first + band, count - band, owner)) ?? (await this.#search(first, band, owner));
  }

  async release(address: string): Promise<void> {
    await this.tools.writer.delete(ipAddresses, undefined, address).catch(ignoring(hasReason("NotFound")));
  }

  async #search(low: bigint, length: bigint, owner: AddressOwner): Promise<string | undefined> {
    const limit = Number(length > 0x7fff_ffffn ? 0x7fff_ffffn : length);
    if (limit <= 0) return undefined;
    // A client can be quicker than the server's own first write.
    const reserved = kubernetesAddress(this.tools.ranges.configured);
    let start = this.tools.random.below(limit);
    // A small range is walked through as a whole, a large one from several places.
    const walk = Math.min(limit, probesPerStart * startsMax);
    for (let step = 0; step < walk; step += 1) {
      if (step > 0 && step % probesPerStart === 0 && limit > walk) start = this.tools.random.below(limit);
      const name = formatIP(low + BigInt((start + step) % limit), this.family);
      if (name === reserved || this.tools.reader.get(ipAddresses, undefined, name) !== undefined) continue;
      if (await this.#create(name, owner)) return name;
    }
    return undefined;
  }

  async #create(address: string, owner: AddressOwner): Promise<boolean> {
    try {
      await this.tools.writer.create(ipAddresses, undefined, ipAddressObject(address, this.family, owner));
      return true;
    } catch (error) {
      if (isStatusError(error, "AlreadyExists")) return false;
      throw error;
    }
  }
}

function ipAddressObject(address: string, family: string, owner: AddressOwner): networkingv1.IPAddress {
  return {
    apiVersion: "networking.k8s.io/v1",
    kind: "IPAddress",
    metadata: {
      name: address,
      labels: { "ipaddress.kubernetes.io/ip-family": family, [managedBy]: self },
    },
    spec: { parentRef: { group: "", resource: "services", namespace: owner.namespace, name: owner.name } },
  } as networkingv1.IPAddress;
}
