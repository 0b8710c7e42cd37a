// Header blocks out of HEADERS and CONTINUATION frames (RFC 9113, section 4.3), for both ends of a connection.
import { ConnectionError, endOfContent, errorCode, flag, frameType, startOfContent, uint31 } from "./frames.js";
import { continuationsMax, headerBlockBytesMax } from "./limits.js";

type OnBlock = (id: number, isLast: boolean, dependsOnItself: boolean, bytes: Buffer, start: number, end: number) => void;

/** Each method throws {@link ConnectionError}. */
export class HeaderBlocks {
  /** A block that comes in several frames. */
  #begun: { readonly id: number; readonly isLast: boolean; readonly dependsOnItself: boolean; parts: Buffer[]; bytes: number } | undefined;

  constructor(private readonly onBlock: OnBlock) {}

  /** For every frame: nothing else may come on the connection until a block is whole. */
  admit(type: number, id: number): void {
    if (this.#begun !== undefined && (type !== frameType.continuation || id !== this.#begun.id))
      throw new ConnectionError(errorCode.protocolError, "Frame within a header block");
  }

  onHeaders(flags: number, id: number, bytes: Buffer, from: number, until: number): void {
    if (id === 0) throw new ConnectionError(errorCode.protocolError, "HEADERS on the connection");
    let start = startOfContent(flags, from);
    const end = endOfContent(flags, bytes, from, until);
    let dependsOnItself = false;
    if ((flags & flag.priority) !== 0) {
      if (end - start < 5) throw new ConnectionError(errorCode.frameSizeError, "HEADERS is too short");
      dependsOnItself = uint31(bytes, start) === id;
      start += 5;
    }
    const isLast = (flags & flag.endStream) !== 0;
    if ((flags & flag.endHeaders) !== 0) return this.onBlock(id, isLast, dependsOnItself, bytes, start, end);
    this.#begun = { id, isLast, dependsOnItself, parts: [], bytes: 0 };
    this.onContinuation(flags, bytes, start, end);
  }

  onContinuation(flags: number, bytes: Buffer, start: number, end: number): void {
    const begun = this.#begun;
    if (begun === undefined) throw new ConnectionError(errorCode.protocolError, "CONTINUATION without HEADERS");
    begun.bytes += end - start;
    // A block that never ends (CVE-2024-27316 and its like).
    if (begun.parts.length > continuationsMax || begun.bytes > headerBlockBytesMax)
      throw new ConnectionError(errorCode.enhanceYourCalm, "Header block is too long");
    // A copy: a small part must not keep all that was read with it.
    begun.parts.push(Buffer.from(bytes.subarray(start, end)));
    if ((flags & flag.endHeaders) === 0) return;
    this.#begun = undefined;
    this.onBlock(begun.id, begun.isLast, begun.dependsOnItself, Buffer.concat(begun.parts), 0, begun.bytes);
  }
}
