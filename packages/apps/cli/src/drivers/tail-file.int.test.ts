import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { text } from "node:stream/consumers";
import { tailFile } from "./tail-file.js";

const directory = mkdtempSync(`${tmpdir()}/lenj-tail-`);
const file = `${directory}/log`;
afterAll(() => rmSync(directory, { recursive: true }));

it.each([0, 1, 2, 20_000])("prints what `tail -n %i` prints", async (lines) => {
  for (const content of ["", "\n", "a\n\nb", "a line\n".repeat(30_000)]) {
    writeFileSync(file, content);
    expect(await text(tailFile(file, lines, false))).toBe(execFileSync("tail", ["-n", String(lines), file], { encoding: "utf8" }));
  }
});

it("follows a file that grows and is rotated", async () => {
  writeFileSync(file, "a\n");
  const chunks = tailFile(file, -1, true)[Symbol.asyncIterator]();
  const next = async (): Promise<string> => String((await chunks.next()).value);
  expect(await next()).toBe("a\n");
  appendFileSync(file, "b\n");
  expect(await next()).toBe("b\n");
  renameSync(file, `${file}.1`);
  writeFileSync(file, "rotated\n");
  expect(await next()).toBe("rotated\n");
  await chunks.return?.();
});
