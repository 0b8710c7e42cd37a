import { SeededRandom } from "@lenj/base";
import { FrameReader } from "./frame-reader.js";
import { preface } from "./frames.js";

const frame = (id: number, payload: Buffer): Buffer => {
  const header = Buffer.alloc(9);
  header.writeUIntBE(payload.length, 0, 3);
  header.writeUInt32BE(id, 5);
  return Buffer.concat([header, payload]);
};

test.each(["client", "server"] as const)("frames of a %s arrive whole, however they are split and whatever is read over them", (from) => {
  const random = new SeededRandom(7);
  for (let round = 0; round < 200; round += 1) {
    const payloads = Array.from({ length: 1 + random.below(6) }, () =>
      Buffer.alloc(random.below(random.next() < 0.2 ? 16_384 : 40), random.below(256)),
    );
    const sent = Buffer.concat([...(from === "client" ? [preface] : []), ...payloads.map((payload, at) => frame(at + 1, payload))]);
    const reader = new FrameReader(from);
    const heard: Buffer[] = [];
    const memory = Buffer.alloc(sent.length);
    for (let at = 0; at < sent.length; ) {
      const length = Math.min(sent.length - at, 1 + random.below(random.next() < 0.5 ? 12 : 20_000));
      sent.copy(memory, 0, at, at + length);
      reader.read(memory.subarray(0, length), {
        onFrame: (_type, _flags, id, bytes, start, end) => {
          expect(id).toBe(heard.length + 1);
          heard.push(Buffer.from(bytes.subarray(start, end)));
          return true;
        },
      });
      memory.fill(0xee);
      at += length;
    }
    expect(heard).toEqual(payloads);
  }
});
