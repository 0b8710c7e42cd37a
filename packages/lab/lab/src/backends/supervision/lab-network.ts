import type { LinkQuality } from "@lenj/faults";
import type { HitCounters } from "../backend.js";
import type { PodRouteTable } from "../namespaces/network/drivers/pod-route-table.js";
import type { HostFlow } from "../namespaces/network/host-flows.js";
import type { CountedPackets } from "../network-faults.js";
import type { Link } from "./partitions.js";

/** The network between a lab's hosts, as its supervisor controls it. */
export interface LabNetwork {
  readonly links: ReadonlyMap<string, LinkQuality>;
  /** Replaces all blocked links. */
  setBlocked(links: readonly Link[]): Promise<void>;
  setLink(host: string, quality: LinkQuality | undefined): Promise<void>;
  /** Rejects if this host cannot delay a link. An attempt on a real link would disturb its other faults. */
  checkDelay?(): Promise<void>;
  /** Counters of the packets that were dropped on blocked links. */
  countBlocked(links: readonly Link[]): Promise<HitCounters>;
  /** Counters of the packets that a host's link has carried, has dropped by chance, or has held to its rate. */
  countPackets(host: string, which: CountedPackets): Promise<HitCounters>;
  flows(): Promise<HostFlow[]>;
  /** Absent if pods have no network. */
  readonly podRoutes?: PodRouteTable;
}
