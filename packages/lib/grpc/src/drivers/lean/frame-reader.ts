import { leanConnections } from "../driver-choice.js";
import { ConnectionError, errorCode, frameHeaderBytes, preface, uint24, uint31 } from "./frames.js";
import { receiveFrameBytesMax } from "./limits.js";

export interface FrameSink {
  /** The payload stands in `bytes` from `start` to `end`. False: no more is wanted. */
  onFrame(type: number, flags: number, streamID: number, bytes: Buffer, start: number, end: number): boolean;
}

const nothing = Buffer.alloc(0);

/**
 * A client's preface and then frames, or from a server frames alone, out of bytes that are split anywhere. What is kept between is less than one
 * frame, and a copy: the memory that was read into may be written again.
 */
export class FrameReader {
  #hasPreface: boolean;
  /** The frame that has begun, in its first `#heldBytes`; before the preface is whole, that. */
  #held: Buffer = nothing;
  #heldBytes = 0;

  constructor(from: "client" | "server") {
    this.#hasPreface = from === "server";
    leanConnections.publish(from);
  }

  /** Hands on every frame that is whole. Throws {@link ConnectionError}. */
  read(chunk: Buffer, sink: FrameSink): void {
    let at = this.#hasPreface ? 0 : this.#readPreface(chunk);
    if (this.#heldBytes > 0 && this.#hasPreface) {
      at = this.#fill(chunk, at, frameHeaderBytes);
      if (this.#heldBytes < frameHeaderBytes) return;
      const length = frameBytes(this.#held, 0);
      at = this.#fill(chunk, at, length);
      if (this.#heldBytes < length) return;
      const frame = this.#held;
      this.#held = nothing;
      this.#heldBytes = 0;
      if (!handOn(frame, 0, length, sink)) return;
    }
    while (chunk.length - at >= frameHeaderBytes) {
      const end = at + frameBytes(chunk, at);
      if (end > chunk.length) break;
      if (!handOn(chunk, at, end, sink)) return;
      at = end;
    }
    if (at < chunk.length) this.#fill(chunk, at, chunk.length - at);
  }

  /** Copies from `chunk` until `wanted` bytes are held; returns where the rest begins. */
  #fill(chunk: Buffer, at: number, wanted: number): number {
    const taken = Math.max(0, Math.min(wanted - this.#heldBytes, chunk.length - at));
    if (taken === 0) return at;
    if (this.#held.length < wanted) {
      const larger = Buffer.allocUnsafe(wanted);
      this.#held.copy(larger, 0, 0, this.#heldBytes);
      this.#held = larger;
    }
    chunk.copy(this.#held, this.#heldBytes, at, at + taken);
    this.#heldBytes += taken;
    return at + taken;
  }

  /** Returns where the frames begin. */
  #readPreface(chunk: Buffer): number {
    const at = this.#fill(chunk, 0, preface.length);
    if (!this.#held.subarray(0, this.#heldBytes).equals(preface.subarray(0, this.#heldBytes)))
      throw new ConnectionError(errorCode.protocolError, "Client did not send the HTTP/2 preface");
    this.#hasPreface = this.#heldBytes === preface.length;
    if (this.#hasPreface) this.#heldBytes = 0;
    return at;
  }
}

/** Of the frame at `at`, with its header. */
function frameBytes(bytes: Buffer, at: number): number {
  const length = uint24(bytes, at);
  if (length > receiveFrameBytesMax) throw new ConnectionError(errorCode.frameSizeError, "Frame is above SETTINGS_MAX_FRAME_SIZE");
  return frameHeaderBytes + length;
}

const handOn = (bytes: Buffer, at: number, end: number, sink: FrameSink): boolean =>
  sink.onFrame(bytes[at + 3] as number, bytes[at + 4] as number, uint31(bytes, at + 5), bytes, at + frameHeaderBytes, end);
