import { type Encodings, KeptEncodings } from "./kept-encodings.js";

it("drops what was made first once there is too much", () => {
  const kept = new KeptEncodings(100);
  const objects = Array.from({ length: 12 }, (): Encodings => new Map());
  const sizes = (): number[] => objects.map(({ size }) => size);
  for (const encodings of objects.slice(0, 9)) kept.add(encodings, "json", new Uint8Array(10));
  expect(sizes()).toEqual([1, 1, 1, 1, 1, 1, 1, 1, 1, 0, 0, 0]);
  for (const encodings of objects.slice(9)) kept.add(encodings, "json", new Uint8Array(10));
  expect(sizes()).toEqual([0, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1]);
  // Made anew, it counts as new.
  kept.add(objects[0] as Encodings, "json", new Uint8Array(10));
  expect(sizes()).toEqual([1, 0, 0, 0, 0, 1, 1, 1, 1, 1, 1, 1]);
});

it("drops an encoding when it has aged twice, however few there are", () => {
  const kept = new KeptEncodings();
  const [old, young]: [Encodings, Encodings] = [new Map(), new Map()];
  kept.add(old, "json", "old");
  kept.forgetOlder();
  kept.add(young, "json", "young");
  expect([old.size, young.size]).toEqual([1, 1]);
  kept.forgetOlder();
  expect([old.size, young.size]).toEqual([0, 1]);
});
