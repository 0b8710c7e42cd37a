import { deflateSync, inflateSync } from "node:zlib";
import { decodeLink, encodeLink } from "./link.js";
import type { Recording } from "./recording.js";

const action = { steps: 10, timeMs: 0.1 + 0.2, input: { type: "line", text: "echo 'ü 😀'" } } as const;
const recording: Recording = { seed: 7, actions: [action], end: { steps: 11, timeMs: 5, hash: "abc" } };
const linkOf = (value: unknown): string => `1.${deflateSync(JSON.stringify(value)).toString("base64url")}`;

it("writes and reads zlib's format, in characters that a URL does not escape", async () => {
  const link = await encodeLink(recording);
  expect(link).toMatch(/^1\.[\w-]+$/);
  expect(JSON.parse(inflateSync(Buffer.from(link.slice(2), "base64url")).toString())).toEqual(recording);
  expect(await decodeLink(linkOf(recording))).toEqual(recording);
});

it("carries the files of the start, and the position at which it opens", async () => {
  const link = { ...recording, files: { "/a": "b" }, target: { timeMs: 1, steps: 2, applied: 0 } };
  expect(await decodeLink(await encodeLink(link))).toEqual(link);
});

it("rejects every truncation", async () => {
  const link = linkOf(recording);
  for (let length = 0; length < link.length; length++)
    await expect(decodeLink(link.slice(0, length))).rejects.toThrow("This link is damaged");
});

it.each([
  ["has format 2", "2.abc"],
  ["its seed is invalid", linkOf(null)],
  ["its end is invalid", linkOf({ ...recording, end: undefined })],
  ["action 2 is invalid", linkOf({ ...recording, actions: [action, { ...action, timeMs: 0 }] })],
  ["action 1 is invalid", linkOf({ ...recording, actions: [{ ...action, input: { type: "save", text: "" } }] })],
  ["action 1 is invalid", linkOf({ ...recording, actions: [{ ...action, input: { ...action.input, terminal: 3 } }] })],
  ["one of its files is invalid", linkOf({ ...recording, files: { "/a": 1 } })],
  ["its position is invalid", linkOf({ ...recording, target: { timeMs: "1" } })],
  ["more than 16 MiB", linkOf(" ".repeat(17 * 2 ** 20))],
])("reports: %s", (message, link) => expect(decodeLink(link)).rejects.toThrow(message));
