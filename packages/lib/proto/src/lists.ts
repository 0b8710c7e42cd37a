// Messages that are a list in one field, asked for again and again with mostly the same items: each item is coded once.
import { Reader, tag, Writer, wireType } from "@lenj/base/wire";

/** What it encodes must not change afterwards. `listField`: the number of the field that has the items. */
export function createListEncoder<Item extends object>(
  encode: (item: Item) => Uint8Array,
  listField = 1,
): (items: readonly Item[]) => Buffer {
  const known = new WeakMap<Item, Uint8Array>();
  const fieldOf = (item: Item): Uint8Array => {
    // Copied out of Node.js' shared buffer pool, because it is kept as long as the item.
    const field = new Uint8Array(Writer.create().uint32(tag(listField, wireType.bytes)).bytes(encode(item)).finish());
    known.set(item, field);
    return field;
  };
  return (items) => Buffer.concat(items.map((item) => known.get(item) ?? fieldOf(item)));
}

/** What is left of a message without its lists. */
export function withoutFields(message: Buffer, fields: readonly number[]): Buffer {
  const kept: Buffer[] = [];
  for (const reader = new Reader(message); reader.pos < reader.len;) {
    const start = reader.pos;
    const field = reader.uint32();
    reader.skipType(field & 7);
    if (!fields.includes(field >>> 3)) kept.push(message.subarray(start, reader.pos));
  }
  return Buffer.concat(kept);
}

/** Beside twice the longest list: past that all are forgotten. */
const spareItemsMax = 64;

/** What it returns is shared, and must not be changed. */
export function createListDecoder<Item>(decode: (bytes: Uint8Array) => Item, listField = 1): (message: Buffer) => Item[] {
  const known = new Map<string, Item>();
  let longest = 0;
  return (message) => {
    if (known.size > 2 * longest + spareItemsMax) known.clear();
    const items: Item[] = [];
    for (const reader = new Reader(message); reader.pos < reader.len;) {
      const field = reader.uint32();
      if (field !== tag(listField, wireType.bytes)) {
        reader.skipType(field & 7);
        continue;
      }
      const length = reader.uint32();
      const start = reader.pos;
      reader.skip(length);
      const text = message.toString("latin1", start, reader.pos);
      let item = known.get(text);
      if (item === undefined) {
        item = decode(message.subarray(start, reader.pos));
        known.set(text, item);
      }
      items.push(item);
    }
    longest = Math.max(longest, items.length);
    return items;
  };
}
