// Raft messages on the lab's network. Raft repeats what is lost, so nothing is retransmitted or kept for a paused member.

import { type HostNetwork, latencyMs, sizeOf } from "@lenj/virtual-world";
import { messageNames, Network } from "@lenj/virtual-world/store";

type Message = Parameters<Network["send"]>[0];

export const memberName = (id: bigint | number): string => `store-${id}`;

export class PeerNetwork extends Network {
  #lastDueMs = 0;

  constructor(
    readonly hosts: HostNetwork,
    deliver: (message: Message) => boolean,
  ) {
    super(hosts.loop, { lossPerMille: 0, duplicatePerMille: 0, stragglerPerMille: 0, delayMs: [latencyMs, latencyMs] }, deliver);
  }

  /** The time until every message that has been sent has arrived. */
  get inFlightMs(): number {
    return Math.max(0, this.#lastDueMs - this.loop.nowMs);
  }

  override isCut(from: bigint, to: bigint): boolean {
    return this.hosts.isCut(memberName(from), memberName(to));
  }

  override send(message: Message, onOutcome?: (arrived: boolean) => void): void {
    const { loop } = this.hosts;
    const [from, to] = [memberName(message.from), memberName(message.to)];
    const delayMs = this.hosts.transmit(from, to, "entries" in message ? sizeOf(message.entries) : 0);
    this.#lastDueMs = Math.max(this.#lastDueMs, loop.nowMs + (delayMs ?? 0));
    loop.after(delayMs ?? latencyMs, () => {
      loop.describe(`${from} → ${to} ${messageNames[message.type]}${delayMs === undefined ? " (lost)" : ""}`);
      const arrived = delayMs !== undefined && this.deliver(message);
      onOutcome?.(arrived);
    });
  }
}
