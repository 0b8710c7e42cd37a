import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { readUserText } from "./user-file.js";

describe("a text file that the user named", () => {
  const folder = mkdtempSync(`${tmpdir()}/lenj-user-file-`);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  it.each([
    ["UTF-8 with a mark", Buffer.from("\ufeffnodes: 2\r\n")],
    ["UTF-16", Buffer.from("\ufeffnodes: 2\r\n", "utf16le")],
  ])("is read in %s", (_, bytes) => {
    writeFileSync(`${folder}/lab.yaml`, bytes);
    expect(readUserText(`${folder}/lab.yaml`)).toBe("nodes: 2\r\n");
  });

  it("is named when it cannot be read", () => {
    expect(() => readUserText(`${folder}/none`)).toThrow(`Cannot read ${folder}/none: no such file or directory`);
    expect(() => readUserText(folder)).toThrow(`Cannot read ${folder}: illegal operation on a directory`);
    writeFileSync(`${folder}/latin`, Buffer.from("# gr\xfc\xdfe", "latin1"));
    expect(() => readUserText(`${folder}/latin`)).toThrow(/Cannot read .*latin: yaml: .*UTF-8/);
  });
});
