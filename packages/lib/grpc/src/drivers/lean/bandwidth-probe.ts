// grpc-go sizes its flow-control windows by counting the bytes that arrive between a PING and its acknowledgement. It starts such a probe
// whenever DATA arrives and none is open, so with small responses every call costs both sides an extra write and an extra read.
//
// B1. The acknowledgement of a probe is held for at most `probeHoldMsMax`. Other pings are not held.
// B2. It is held only while fewer than `probeBytesMax` were sent since the previous one, so a client whose window is the limit never waits.
// Source: grpc-go internal/transport/bdp_estimator.go.
import type { Clock, Timer } from "@lenj/base";
import type { ControlFrames } from "./control-frames.js";
import { flag } from "./frames.js";
import { probeBytesMax, probeHoldMsMax } from "./limits.js";
import type { Sender } from "./sender.js";

export const probePing = Buffer.from([2, 4, 16, 16, 9, 14, 7, 7]);

export class BandwidthProbe {
  #held: Timer | undefined;
  #acknowledgedAtBytes = 0;

  constructor(
    private readonly clock: Clock,
    private readonly control: ControlFrames,
    private readonly sender: Sender,
  ) {}

  /** Acknowledges any ping, now or later, in the order of arrival. */
  onPing(payload: Buffer): void {
    this.#release();
    if (payload.equals(probePing)) this.#held = this.clock.after(probeHoldMsMax, () => this.#release());
    else this.control.ping(flag.ack, payload);
  }

  /** Called before output is written to the socket. */
  onFlush(): void {
    if (this.sender.sentBytes - this.#acknowledgedAtBytes >= probeBytesMax) this.#release();
  }

  close(): void {
    this.#held?.cancel();
  }

  #release(): void {
    if (this.#held === undefined) return;
    this.#held.cancel();
    this.#held = undefined;
    this.#acknowledgedAtBytes = this.sender.sentBytes;
    this.control.ping(flag.ack, probePing);
  }
}
