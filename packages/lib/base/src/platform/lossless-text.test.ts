import { decodeLossless, encodeLossless } from "./lossless-text.js";

it.each([
  ["bytes that start no sequence", [0x41, 0xff, 0xfe, 0x80, 0x42]],
  ["a sequence that is cut off", [0xe2, 0x82]],
  ["an overlong sequence", [0xc0, 0xaf]],
  ["an encoded surrogate", [0xed, 0xb2, 0x80]],
  ["a replacement character beside an invalid byte", [0xef, 0xbf, 0xbd, 0xff]],
  ["a character whose second half looks like an escape", [0xf0, 0x9f, 0x92, 0xa9, 0xff]],
])("keeps %s", (_, bytes) => expect([...encodeLossless(decodeLossless(Uint8Array.from(bytes)))]).toEqual(bytes));

it("decodes valid UTF-8 as usual", () => expect(decodeLossless(encodeLossless("\ufeffgrün 💩"))).toBe("\ufeffgrün 💩"));
