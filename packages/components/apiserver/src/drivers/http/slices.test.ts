import { sliceBytes, slicesOf } from "./slices.js";

it("gathers small pieces and passes large ones on, without losing a byte", async () => {
  const pieces = [0, 1, 100, sliceBytes - 200, 0, 150, 3 * sliceBytes, 7].map((length, n) => Buffer.alloc(length, n));
  const slices: Uint8Array[] = [];
  for await (const slice of slicesOf(pieces)) slices.push(slice);
  expect(Buffer.concat(slices).equals(Buffer.concat(pieces))).toBe(true);
  expect(slices.map(({ length }) => length)).toEqual([101, sliceBytes - 200, 150, 3 * sliceBytes, 7]);
});

it("sends what lies together from where it lies", async () => {
  const memory = Buffer.from(Array.from({ length: 100_000 }, (_, n) => n));
  const cuts = [0, 10, 10, 40_000, 90_000, 100_000];
  const pieces = cuts.slice(1).map((end, n) => memory.subarray(cuts[n], end));
  const slices: Uint8Array[] = [];
  for await (const slice of slicesOf([Buffer.from("head"), ...pieces, Buffer.from("tail")])) slices.push(slice);
  expect(Buffer.concat(slices).equals(Buffer.concat([Buffer.from("head"), memory, Buffer.from("tail")]))).toBe(true);
  expect(slices.map(({ length }) => length)).toEqual([4, 100_000, 4]);
  expect(slices[1]?.buffer).toBe(memory.buffer);
});

it("keeps the order of pieces of every length", async () => {
  let seed = 7;
  const below = (max: number): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed % max;
  };
  const memory = Buffer.from(Array.from({ length: 200_000 }, () => below(256)));
  for (let round = 0; round < 50; round += 1) {
    const pieces = Array.from({ length: below(60) }, () => {
      const start = below(150_000);
      return memory.subarray(start, start + below([10, 2_000, 50_000][below(3)] as number));
    });
    const slices: Uint8Array[] = [];
    for await (const slice of slicesOf(pieces)) slices.push(Buffer.from(slice));
    expect(Buffer.concat(slices).equals(Buffer.concat(pieces))).toBe(true);
  }
});

it("writes memory again only when what lay there has left", async () => {
  const unsentBytesMax = sliceBytes + 10_000;
  const pieces = Array.from({ length: 2_000 }, (_, n) => Buffer.alloc(n % 50 === 7 ? 40_000 : 3_000, n));
  const waiting: Uint8Array[] = [];
  const left: Buffer[] = [];
  const memories = new Set<ArrayBufferLike>();
  let waitingBytes = 0;
  for await (const slice of slicesOf(pieces, unsentBytesMax)) {
    if (slice.length !== 40_000) memories.add(slice.buffer);
    waiting.push(slice);
    waitingBytes += slice.length;
    while (waitingBytes > unsentBytesMax) {
      const first = waiting.shift() as Uint8Array;
      waitingBytes -= first.length;
      left.push(Buffer.from(first));
    }
  }
  expect(Buffer.concat([...left, ...waiting]).equals(Buffer.concat(pieces))).toBe(true);
  expect(memories.size).toBeLessThan(5);
});
