import { encodeWire } from "./encode.js";
import { Entry } from "./raft.js";

const entry = (data: string) => Entry.fromPartial({ term: 1, index: 2, data: Buffer.from(data) });

it("returns bytes that later messages do not change", () => {
  const messages = ["first", "x".repeat(300_000), "", "last"].map(entry);
  expect(messages.map((message) => encodeWire(Entry, message)).map((bytes) => Entry.decode(bytes))).toEqual(messages);
});

it("leaves nothing behind of a message that cannot be encoded", () => {
  expect(() => encodeWire(Entry, { ...entry("a"), index: Number.NaN })).toThrow();
  expect(Entry.decode(encodeWire(Entry, entry("b")))).toEqual(entry("b"));
});
