// What survives a power cut is tested in packages/test/e2e/src/power-cut.e2e.test.ts.
import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { makeDirectory, publishTree, writeAllDurably, writeDurably } from "./durable.js";

describe("durable writes", () => {
  let directory: string;
  const modeOf = (name: string): number => statSync(`${directory}/${name}`).mode & 0o777;
  const read = (name: string): string => readFileSync(`${directory}/${name}`, "utf8");

  beforeEach(() => {
    directory = mkdtempSync(`${tmpdir()}/lenj-durable-`);
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  it("create a private file, keep the mode of an existing one, and leave no draft", () => {
    writeDurably(`${directory}/file`, "a longer text");
    expect(modeOf("file")).toBe(0o600);
    chmodSync(`${directory}/file`, 0o640);
    writeDurably(`${directory}/file`, "short");
    expect([read("file"), modeOf("file"), readdirSync(directory)]).toEqual(["short", 0o640, ["file"]]);
  });

  it("follow symbolic links, also to a file that does not exist yet", () => {
    symlinkSync("second", `${directory}/first`);
    symlinkSync("file", `${directory}/second`);
    writeDurably(`${directory}/first`, "text");
    expect([read("file"), lstatSync(`${directory}/first`).isSymbolicLink()]).toEqual(["text", true]);
    symlinkSync("loop", `${directory}/loop`);
    expect(() => writeDurably(`${directory}/loop`, "")).toThrow("too many levels of symbolic links");
  });

  it("change no file of a batch if one cannot be written", async () => {
    const file = (name: string, content: string) => ({ path: `${directory}/${name}`, content, mode: 0o644 });
    await writeAllDurably([file("a", "old"), file("b", "old")]);
    await expect(writeAllDurably([file("a", "new"), file("missing/c", "new")])).rejects.toThrow("ENOENT");
    expect([read("a"), modeOf("b"), readdirSync(directory).sort()]).toEqual(["old", 0o644, ["a", "b"]]);
  });

  it("create missing directories, and leave existing ones alone", () => {
    mkdirSync(`${directory}/a`);
    chmodSync(`${directory}/a`, 0o755);
    makeDirectory(`${directory}/a/b/c`);
    expect([modeOf("a"), modeOf("a/b"), modeOf("a/b/c")]).toEqual([0o755, 0o700, 0o700]);
  });

  it.each([1, 300])("publish a tree of %i files with a dangling link and an unreadable file", async (count) => {
    mkdirSync(`${directory}/draft`);
    for (let n = 0; n < count; n++) writeFileSync(`${directory}/draft/${n}`, "text", { mode: 0 });
    symlinkSync("nowhere", `${directory}/draft/link`);
    await publishTree(`${directory}/draft`, `${directory}/tree`);
    expect(readdirSync(`${directory}/tree`)).toHaveLength(count + 1);
  });
});
