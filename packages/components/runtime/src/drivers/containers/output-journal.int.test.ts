// A runtime may be killed at any byte of an append: the next one finishes it, and nothing is in the log twice.
import { mkdtempSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LogFile } from "./log-file.js";
import { type JournalEntry, OutputJournal } from "./output-journal.js";

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "lenj-journal-"));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

it.each([false, true])("completes an append that was cut anywhere (log renamed since: %s)", (isRenamed) => {
  const path = join(directory, "0.log");
  const lines = Buffer.from("T stdout F one\nT stdout F two\n");
  for (let written = 0; written <= lines.length; written += 1) {
    writeFileSync(path, "before\n");
    const killed = new LogFile(path);
    const start = killed.position;
    killed.append(lines.subarray(0, written));
    killed.close();
    const renamed = `${path}.20260101`;
    if (isRenamed) renameSync(path, renamed);
    const next = new LogFile(path);
    next.completeAppend(lines, start);
    next.append(Buffer.from("after\n"));
    next.close();
    const all = isRenamed ? readFileSync(renamed, "utf8") + readFileSync(path, "utf8") : readFileSync(path, "utf8");
    expect(all).toBe(`before\n${lines.toString()}after\n`);
    if (isRenamed) rmSync(path);
  }
});

it("reads the newest entry that was written whole", () => {
  const path = join(directory, "journal");
  const entry = (sequence: bigint): JournalEntry => ({
    sequence,
    stream: "stderr",
    timestamp: "2026-01-01T00:00:00Z",
    start: { inode: 5n, sizeBytes: 77n },
    heldBefore: Buffer.from("half a li"),
    heldAfter: { stdout: Buffer.alloc(0), stderr: Buffer.from("half a line") },
  });
  const journal = new OutputJournal(path);
  expect(journal.read()).toBeUndefined();
  journal.write(entry(1n));
  journal.write(entry(2n));
  journal.write(entry(3n));
  expect(journal.read()).toEqual(entry(3n));
  journal.close();
  // Odd entries stand in the second place: the last one loses its end.
  truncateSync(path, readFileSync(path).length - 1);
  const next = new OutputJournal(path);
  expect(next.read()).toEqual(entry(2n));
  next.close();
});
