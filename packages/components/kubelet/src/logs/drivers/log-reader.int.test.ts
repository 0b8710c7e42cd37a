import { appendFileSync, mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { eventually } from "@lenj/base/testing";
import type { LogOptions } from "../core/log-line.js";
import { readLog } from "./log-reader.js";
import { readLogTail } from "./log-tail.js";

const all: LogOptions = {
  follow: false,
  timestamps: false,
  tailLines: undefined,
  limitBytes: undefined,
  sinceMs: undefined,
  stream: "All",
};
const line = (second: number, text: string, tag = "F"): string => `2026-01-01T00:00:0${second}.000000000Z stdout ${tag} ${text}\n`;

let directory: string;
let path: string;
beforeEach(() => {
  directory = mkdtempSync(`${tmpdir()}/lenj-log-`);
  path = `${directory}/0.log`;
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

async function read(options: Partial<LogOptions>, isRunning = () => false): Promise<string> {
  const pieces: Buffer[] = [];
  for await (const piece of readLog({ path, isRunning }, { ...all, ...options }, new AbortController().signal)) pieces.push(piece);
  return Buffer.concat(pieces).toString();
}

/** Resolves when this process has `file` open. */
async function opened(file: string): Promise<void> {
  const { ino } = statSync(file);
  const isOpen = (descriptor: string): boolean => statSync(`/proc/self/fd/${descriptor}`, { throwIfNoEntry: false })?.ino === ino;
  await eventually("the file to be open", () => readdirSync("/proc/self/fd").some(isOpen));
}

it("reads all, the end, since a time and up to a size", async () => {
  writeFileSync(path, line(1, "one") + line(2, "tw", "P") + line(2, "o") + line(3, "three"));
  expect(await read({})).toBe("one\ntwo\nthree\n");
  expect(await read({ tailLines: 1 })).toBe("three\n");
  expect(await read({ tailLines: 0 })).toBe("");
  expect(await read({ tailLines: 99 })).toBe("one\ntwo\nthree\n");
  expect(await read({ sinceMs: Date.parse("2026-01-01T00:00:03Z") })).toBe("three\n");
  expect(await read({ limitBytes: 5 })).toBe("one\nt");
  expect(await read({ timestamps: true, tailLines: 3 })).toBe("2026-01-01T00:00:02.000000000Z two\n2026-01-01T00:00:03.000000000Z three\n");
});

it.each([
  ["2026-01-01T00:00:01.982Z", "2026-01-01T00:00:01.982000000Z"],
  ["2026-01-01T00:00:01Z", "2026-01-01T00:00:01.000000000Z"],
  ["2026-01-01T00:00:01.5+01:00", "2026-01-01T00:00:01.500000000+01:00"],
])("prints the time %s with nine digits of fraction", async (written, printed) => {
  writeFileSync(path, `${written} stdout F one\n`);
  expect(await read({ timestamps: true })).toBe(`${printed} one\n`);
});

it("takes a termination message from the last lines, however long they are", async () => {
  expect(await readLogTail(path, { lines: 80, bytes: 2_048 })).toBe("");
  writeFileSync(path, line(1, "one") + line(2, "two") + line(3, "three"));
  expect(await readLogTail(path, { lines: 2, bytes: 2_048 })).toBe("two\nthree\n");
  appendFileSync(path, line(4, `${"x".repeat(16_000)}end`));
  expect(await readLogTail(path, { lines: 80, bytes: 2_048 })).toBe(`${"x".repeat(2_044)}end\n`);
});

it.each([
  { tailLines: 1, text: "two\n" },
  { tailLines: 0, text: "" },
  { tailLines: undefined, text: "one\ntwo\n" },
])("reads no more than there was when asked: $tailLines", async ({ tailLines, text }) => {
  writeFileSync(path, line(1, "one") + line(2, "two"));
  const grow = (): boolean => {
    appendFileSync(path, line(3, "late"));
    return true;
  };
  expect(await read({ tailLines }, grow)).toBe(text);
});

it("finds the end of a log larger than its buffer", async () => {
  writeFileSync(path, Array.from({ length: 20_000 }, (_, position) => line(1, `entry ${position}`)).join(""));
  const text = await read({ tailLines: 3_000 });
  expect(text.split("\n")).toHaveLength(3_001);
  expect(text.startsWith("entry 17000\n")).toBe(true);
});

it("follows a log through its rotation until the container has ended", async () => {
  writeFileSync(path, line(1, "one"));
  let running = true;
  let seen = "";
  for await (const piece of readLog({ path, isRunning: () => running }, { ...all, follow: true }, new AbortController().signal)) {
    seen += piece.toString();
    if (seen === "one\n") {
      appendFileSync(path, line(2, "two"));
      renameSync(path, `${path}.1`);
      writeFileSync(path, line(3, "three"));
    }
    if (seen.endsWith("three\n")) running = false;
  }
  expect(seen).toBe("one\ntwo\nthree\n");
});

it("follows from behind: what was rotated away twice, and what came to a file after its end was read", async () => {
  writeFileSync(path, line(1, "one"));
  let running = true;
  let seen = "";
  for await (const piece of readLog({ path, isRunning: () => running }, { ...all, follow: true }, new AbortController().signal)) {
    seen += piece.toString();
    if (seen === "one\n") {
      for (const [second, text] of ["two", "three", "four"].entries()) {
        renameSync(path, `${path}.old`);
        appendFileSync(`${path}.old`, line(second + 2, `late ${text}`));
        writeFileSync(path, line(second + 2, text));
        await opened(path);
      }
      rmSync(`${path}.old`);
    }
    if (seen.endsWith("four\n")) running = false;
  }
  expect(seen).toBe("one\nlate two\ntwo\nlate three\nthree\nlate four\nfour\n");
});

it("stops following when told to", async () => {
  writeFileSync(path, line(1, "one"));
  const abort = new AbortController();
  for await (const piece of readLog({ path, isRunning: () => true }, { ...all, follow: true }, abort.signal)) {
    expect(piece.toString()).toBe("one\n");
    abort.abort();
  }
});
