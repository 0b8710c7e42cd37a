// Pieces of a container's output as its shim hands them over (core/launch/output-feeder.ts).
//
// A header of three 64-bit words (number of the piece, stream, length) and the bytes; length 0 ends the stream. Each is acknowledged with
// "taken". A newly started runtime sends a mark instead, and discards everything until the mark comes back.
import type { LogStream } from "./log-format.js";

export const frameHeaderBytes = 24;
export const ackBytes = 32;
/** First word of the "taken" acknowledgement. A mark's first byte is 0, so the two differ. */
export const takenAck = 1;

export interface OutputFrame {
  /** Starts at 1 and counts both streams. An unacknowledged piece is resent with the same number. */
  readonly sequence: bigint;
  readonly stream: LogStream;
  /** Empty: the stream has ended. */
  readonly bytes: Buffer;
}

export function encodeTaken(): Buffer {
  const response = Buffer.alloc(ackBytes);
  response.writeUInt8(takenAck);
  return response;
}

/** `random`: ackBytes unpredictable bytes. */
export function encodeMark(random: Uint8Array): Buffer {
  const mark = Buffer.from(random);
  mark.writeUInt8(0);
  return mark;
}

/** Finds the pieces in what is read, from the mark's return on. */
export class FrameReader {
  #held: Buffer = Buffer.alloc(0);
  #isMarked = false;

  constructor(private readonly mark: Buffer) {}

  push(chunk: Buffer): OutputFrame[] {
    this.#held = this.#held.length === 0 ? chunk : Buffer.concat([this.#held, chunk]);
    if (!this.#isMarked) {
      const at = this.#held.indexOf(this.mark);
      this.#isMarked = at >= 0;
      this.#held = this.#held.subarray(at >= 0 ? at + this.mark.length : Math.max(0, this.#held.length - this.mark.length + 1));
    }
    const frames: OutputFrame[] = [];
    while (this.#isMarked && this.#held.length >= frameHeaderBytes) {
      const end = frameHeaderBytes + Number(this.#held.readBigUInt64LE(16));
      if (this.#held.length < end) break;
      frames.push({
        sequence: this.#held.readBigUInt64LE(0),
        stream: this.#held.readBigUInt64LE(8) === 0n ? "stdout" : "stderr",
        bytes: this.#held.subarray(frameHeaderBytes, end),
      });
      this.#held = this.#held.subarray(end);
    }
    return frames;
  }
}
