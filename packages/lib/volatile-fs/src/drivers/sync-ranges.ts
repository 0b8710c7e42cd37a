// A write with O_SYNC or O_DSYNC syncs only its own range. FUSE sends it as writes and an fsync without a range, from one thread.
//
// S1. In doubt, an fsync covers the whole file.
import { constants } from "node:fs";
import type { ByteRange } from "../core/unsynced-file.js";
import { isWriteback, opcodes, type Request, readLong } from "./protocol.js";

export class SyncRanges {
  /** By thread. */
  readonly #written = new Map<number, ByteRange & { readonly nodeID: number }>();
  readonly #failed = new Set<number>();

  /** A write that reports this error ends without its fsync, so the next one would be the program's own. */
  onFailedWriteback(nodeID: number): void {
    this.#failed.add(nodeID);
  }

  /** Call it for each request once it has been served. Returns the range of an fsync that has one. */
  onServed(request: Request): ByteRange | undefined {
    const { opcode, threadID, nodeID, body } = request;
    if (threadID === 0 || isWriteback(request)) return undefined;
    const found = this.#written.get(threadID);
    const earlier = found?.nodeID === nodeID && !this.#failed.has(nodeID) ? found : undefined;
    if (opcode === opcodes.write && (body.readUInt32LE(32) & constants.O_DSYNC) !== 0) {
      const [from, until] = [readLong(body, 8), readLong(body, 8) + body.readUInt32LE(16)];
      this.#written.set(threadID, { nodeID, from: Math.min(from, earlier?.from ?? from), until: Math.max(until, earlier?.until ?? 0) });
    }
    // A read may come between the parts of one write, if its buffer is a mapped file.
    else if (opcode === opcodes.fsync || opcode === opcodes.write) this.#written.delete(threadID);
    return opcode === opcodes.fsync ? earlier : undefined;
  }
}
