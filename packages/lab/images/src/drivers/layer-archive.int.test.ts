import { randomBytes } from "node:crypto";
import { linkSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { buffer } from "node:stream/consumers";
import { extract } from "tar-stream";
import { LayerArchive } from "./layer-archive.js";

it("writes archives that another reader accepts, with long names, files larger than its buffer, and one copy of a file with several names", async () => {
  const directory = mkdtempSync(`${tmpdir()}/lenj-archive-`);
  const [large, longName] = [randomBytes(300_001).toString("hex"), `${"träd/".repeat(60)}file`];
  const reader = extract();
  try {
    writeFileSync(`${directory}/large`, large);
    const archive = new LayerArchive((bytes) => void reader.write(Buffer.from(bytes)));
    archive.addDirectory("tmp", 0o1777);
    archive.addHostFile(longName, `${directory}/large`, 0o755);
    writeFileSync(`${directory}/multi`, "multi-call");
    linkSync(`${directory}/multi`, `${directory}/cat`);
    symlinkSync("multi", `${directory}/ls`);
    for (const name of ["ls", "cat", "multi"]) archive.addHostFile(name, `${directory}/${name}`, 0o755);
    archive.addSymlink("bin", "usr/bin");
    archive.addFile("block", Buffer.alloc(512, "x"), 0o644);
    archive.close();
    reader.end(undefined);
  } finally {
    rmSync(directory, { recursive: true });
  }
  const entries: unknown[] = [];
  for await (const entry of reader) {
    const { name, type, mode, linkname } = entry.header;
    entries.push([name, type, mode, linkname, String(await buffer(entry))]);
  }
  expect(entries).toEqual([
    ["tmp/", "directory", 0o1777, null, ""],
    [longName, "file", 0o755, null, large],
    ["ls", "file", 0o755, null, "multi-call"],
    ["cat", "link", 0o755, "ls", ""],
    ["multi", "link", 0o755, "ls", ""],
    ["bin", "symlink", 0o777, "usr/bin", ""],
    ["block", "file", 0o644, null, "x".repeat(512)],
  ]);
});
