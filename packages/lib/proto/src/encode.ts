// Encodes a generated message without the allocations of a new writer, which doubles its buffer until the message fits.
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { asBytes, type Bytes } from "@lenj/base/bytes";

/** A writer that has grown for a larger message is not kept. */
const keptBytesMax = 256 * 1_024;

let spare: BinaryWriter | undefined;

export function encodeWire<Message>(
  codec: { encode(message: Message, writer: BinaryWriter): BinaryWriter },
  message: NoInfer<Message>,
): Bytes {
  // It is taken, so that one that fails halfway is not used again.
  const writer = spare ?? new BinaryWriter();
  spare = undefined;
  const bytes = codec.encode(message, writer).finish();
  if (bytes.length <= keptBytesMax) spare = writer;
  return asBytes(bytes);
}
