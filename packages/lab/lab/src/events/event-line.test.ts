import { formatEvent } from "./event-feed.js";
import { decodeEventLine, encodeEventLine } from "./event-line.js";

const event = { timeMs: 1_767_261_600_000, subject: "store-1", text: "ended (exit code 1: a\nb)", code: "process-exited" } as const;

it("keeps an event's code, and its text on one line", () => {
  const [line = "", ...rest] = encodeEventLine(event).split("\n");
  expect([decodeEventLine(line), rest]).toEqual([event, [""]]);
});

it("reads the text that earlier releases wrote", () => {
  const line = "2026-01-01T10:00:00.000Z  store-1               started";
  const decoded = decodeEventLine(line);
  expect(decoded).toEqual({ timeMs: event.timeMs, subject: "store-1", text: "started" });
  expect(decoded && formatEvent(decoded)).toBe(`${line}\n`);
});

it("skips what a power cut has damaged", () => {
  const line = encodeEventLine(event);
  expect(["", line.slice(0, 20), `\0\0${line}`].map(decodeEventLine)).toEqual([undefined, undefined, event]);
});
