import { Readable } from "node:stream";
import { isControl, readFrames } from "./frames.js";

const frame = (first: number, text: string): Buffer => Buffer.from([first, 0, 0, 1, 0, 0, 0, text.length, ...Buffer.from(text)]);
const bytes = Buffer.concat([frame(0, "some data"), frame(0x80, "control"), frame(0, ""), frame(0x80, ""), frame(0, "more")]);

describe("readFrames()", () => {
  it.each([1, 2, 3, 7, 8, 9, 17, 100])("finds the same frames in chunks of %i bytes", async (size) => {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) => bytes.subarray(at * size, (at + 1) * size));
    let seen = "";
    for await (const { header, body, isWhole } of readFrames(Readable.from(chunks)))
      seen += `${isControl(header) ? `<${body}>` : body}${isWhole ? "|" : ""}`;
    expect(seen).toBe("some data|<control>||<>|more|");
  });
});
