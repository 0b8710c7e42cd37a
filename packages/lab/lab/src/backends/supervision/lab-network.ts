import type { LinkQuality } from "@lenj/faults";
import type { HostFlow } from "../namespaces/network/host-flows.js";

/** The network between a lab's hosts, as its supervisor controls it. */
export interface LabNetwork {
  readonly links: ReadonlyMap<string, LinkQuality>;
  /** Blocks one direction. */
  cut(from: string, to: string): Promise<void>;
  heal(from: string, to: string): Promise<void>;
  healAll(): Promise<void>;
  /** Blocks the traffic between a host and the supervisor; with "one-way", only what the host sends. */
  setIsolated(host: string, mode: "both-ways" | "one-way" | undefined): Promise<void>;
  setLink(host: string, quality: LinkQuality | undefined): Promise<void>;
  flows(): Promise<HostFlow[]>;
  /** Absent if pods have no network. */
  routePods?(podCIDRs: readonly string[], nodeAddress: string): Promise<void>;
}
