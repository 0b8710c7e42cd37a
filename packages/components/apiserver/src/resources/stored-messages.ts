// The protobuf message of an object that was just written differs from its stored value only in the resourceVersion. So the response
// is copied from that value, and the object is encoded once.
import type { KubernetesObject } from "@lenj/apimachinery";
import { fieldHead, readEnvelope } from "@lenj/apimachinery/schema";
import { asBytes, type Bytes, concatBytes, encodeUTF8 } from "@lenj/base/bytes";
import { Reader } from "@lenj/base/wire";

/** Past either limit, an object is encoded again. */
const valuesMax = 128;
const valueBytesMax = 16 * 1_024;

const metadataField = 1;
const resourceVersionField = 6;

export class StoredMessages {
  readonly #values = new Map<KubernetesObject, Uint8Array>();

  /** From here on, only the resourceVersion of `object` may change. */
  add(object: KubernetesObject, value: Uint8Array): void {
    // A selfLink is not stored.
    if (value.length > valueBytesMax || object.metadata?.selfLink !== undefined) return;
    if (this.#values.size >= valuesMax) this.#values.clear();
    this.#values.set(object, value);
  }

  take(object: KubernetesObject): Bytes | undefined {
    const value = this.#values.get(object);
    if (value === undefined) return undefined;
    this.#values.delete(object);
    const version = encodeUTF8(object.metadata?.resourceVersion ?? "");
    return replaceField(readEnvelope(asBytes(value)).raw, metadataField, (metadata) =>
      replaceField(metadata, resourceVersionField, () => version),
    );
  }
}

/** The field is present and length-delimited, as are all before it: the encoder writes empty strings and structs too. */
function replaceField(message: Uint8Array, number: number, replace: (content: Uint8Array) => Uint8Array): Bytes {
  const reader = new Reader(message);
  let start = 0;
  while (reader.uint32() >>> 3 !== number) start = reader.skip(reader.uint32()).pos;
  const content = replace(reader.bytes());
  return concatBytes([message.subarray(0, start), fieldHead(number, content.length), content, message.subarray(reader.pos)]);
}
