import type { Entry } from "../types.js";
import { PackedEntries } from "./packed-entries.js";

const entryOf = (index: number, term: number): Entry => ({
  index,
  term,
  type: index % 3 === 0 ? "confChange" : "normal",
  data: new Uint8Array([0, 4_096, 4_097, 3_000][index % 4] as number).fill(index + term),
});
const text = ({ data, ...rest }: Entry): unknown => ({ ...rest, data: data.join() });

describe("PackedEntries", () => {
  it("keeps entries across slabs, and leaves returned ones intact when they are replaced", () => {
    const packed = new PackedEntries();
    const all = (first: number): Entry[] => Array.from({ length: packed.length }, (_, at) => packed.at(at, first + at));
    const entries = Array.from({ length: 30 }, (_, index) => entryOf(index, 1));
    for (const entry of entries) packed.push(entry);
    const returned = all(0);
    packed.remove(25);
    packed.push(entryOf(25, 2));
    packed.remove(0, 10);
    expect(returned.map(text)).toEqual(entries.map(text));
    expect(all(10).map(text)).toEqual([...entries.slice(10, 25), entryOf(25, 2)].map(text));
  });
});
