// Follows the packets of a connection that was open before its proxy, and decides when the proxy can take it over. Pure.
//
// W1. That is at the start of a request, once each side has all that the other has sent: nobody would send a lost segment again.
// W2. Until the server acknowledges the client's earlier data, the packets wait. If that takes too long, they pass, and the request escapes.
import type { Clock, Timer } from "@lenj/base";
import { endOf, endsWithFrame, extendTail, isAfter, isHTTP1Request, openedStream, type Segment } from "./open-connections.js";

const waitMsMax = 500;
/** Each wait slows the connection. */
const waitsMax = 3;

export interface Packet {
  readonly segment: Segment;
  readonly isFromClient: boolean;
  readonly decide: (verdict: "accept" | "drop") => void;
}

/** With "one side", an acknowledgement may go unseen. With "both sides", earlier packets may still be on their way. */
export type Phase = "one side" | "both sides" | "taking over";

export class WatchedConnection {
  /** The latest payload came from the client, so an HTTP/1 request may be incomplete. */
  isClientsTurn: boolean | undefined;
  #fromClient: readonly Segment[] = [];
  #fromServer: readonly Segment[] = [];
  /** The end of the client's data, until the server has acknowledged it. */
  #unacknowledged: number | undefined;
  #waiting: { readonly packets: Packet[]; readonly timer: Timer } | undefined;
  #waits = 0;
  /** From the take-over on: the client's segments in order, from the start of its request. */
  #held: Segment[] | undefined;

  /** The argument of `takeOver` may grow meanwhile. */
  constructor(
    readonly clock: Clock,
    readonly takeOver: (held: readonly Segment[]) => Promise<void>,
  ) {}

  get isHolding(): boolean {
    return (this.#waiting ?? this.#held) !== undefined;
  }

  onPacket(packet: Packet, phase: Phase): void {
    const { segment, isFromClient } = packet;
    if (!isFromClient && !isAfter(this.#unacknowledged ?? 0, segment.acknowledged)) this.#unacknowledged = undefined;
    if (phase === "taking over" && !this.isHolding && isFromClient && this.#waits < waitsMax && this.#startsRequest(segment))
      this.#waiting = { packets: [], timer: this.clock.after(waitMsMax, () => this.release()) };
    if (this.#held !== undefined) hold(this.#held, packet);
    else if (this.#waiting === undefined) this.#pass(packet, phase);
    else {
      this.#waiting.packets.push(packet);
      if (this.#unacknowledged === undefined) this.#begin();
    }
  }

  /** W2 */
  release(): void {
    this.#waits++;
    for (const packet of this.#endWait()) this.onPacket(packet, "both sides");
  }

  #begin(): void {
    const held: Segment[] = [];
    this.#held = held;
    for (const packet of this.#endWait()) hold(held, packet);
    // After a failure, TCP sends the dropped packets again.
    this.takeOver(held).catch(() => ([this.#held, this.#waits] = [undefined, waitsMax]));
  }

  #endWait(): Packet[] {
    const { packets = [], timer } = this.#waiting ?? {};
    timer?.cancel();
    this.#waiting = undefined;
    return packets;
  }

  #pass({ segment, isFromClient, decide }: Packet, phase: Phase): void {
    decide("accept");
    if (segment.payload.length === 0) return;
    this.isClientsTurn = isFromClient;
    if (isFromClient) this.#fromClient = extendTail(this.#fromClient, segment);
    else this.#fromServer = extendTail(this.#fromServer, segment);
    if (phase !== "one side" && this.#fromClient.at(-1) === segment) this.#unacknowledged = endOf(segment);
  }

  /** W1 */
  #startsRequest({ isControl, sequence, acknowledged, payload }: Segment): boolean {
    const endsAt = (tail: readonly Segment[], end: number): boolean => tail.slice(-1).every((last) => last.isPushed && endOf(last) === end);
    if (isControl || !endsAt(this.#fromClient, sequence) || !endsAt(this.#fromServer, acknowledged)) return false;
    if (isHTTP1Request(payload)) return this.isClientsTurn !== true;
    return (
      openedStream(payload) !== undefined && [this.#fromClient, this.#fromServer].every((tail) => tail.length === 0 || endsWithFrame(tail))
    );
  }
}

function hold(held: Segment[], { segment, isFromClient, decide }: Packet): void {
  if (isFromClient && held.slice(-1).every((last) => endOf(last) === segment.sequence)) held.push(segment);
  decide("drop");
}
