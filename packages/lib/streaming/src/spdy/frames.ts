// Cuts the bytes of a SPDY connection into frames. Data is passed on as it arrives, because joining it would copy every byte.

const headerBytes = 8;

export interface FramePart {
  readonly header: Buffer;
  readonly body: Buffer;
  /** The frame ends with this part. A control frame has only one. */
  readonly isWhole: boolean;
}

export const isControl = (header: Buffer): boolean => (header.readUInt8(0) & 0x80) !== 0;

export async function* readFrames(chunks: AsyncIterable<Buffer>): AsyncGenerator<FramePart> {
  let buffer: Buffer = Buffer.alloc(0);
  let frame: { readonly header: Buffer; leftBytes: number } | undefined;
  const take = (bytes: number): Buffer => {
    const taken = buffer.subarray(0, bytes);
    buffer = buffer.subarray(bytes);
    return taken;
  };
  for await (const chunk of chunks) {
    buffer = buffer.length === 0 ? chunk : Buffer.concat([buffer, chunk]);
    while (buffer.length >= (frame === undefined ? headerBytes : 1)) {
      frame ??= { leftBytes: buffer.readUIntBE(5, 3), header: take(headerBytes) };
      const { header } = frame;
      if (isControl(header) && buffer.length < frame.leftBytes) break;
      const body = take(frame.leftBytes);
      frame.leftBytes -= body.length;
      if (frame.leftBytes === 0) frame = undefined;
      yield { header, body, isWhole: frame === undefined };
    }
  }
}
