import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { MemoryDirectories } from "./tmpfs.js";

it("leaves a volume on the disk where running containers have it", async () => {
  const root = mkdtempSync(`${tmpdir()}/lenj-memory-`);
  try {
    mkdirSync(`${root}/volume`);
    symlinkSync("..content", `${root}/volume/..data`);
    expect(await new MemoryDirectories(root).ensure("u1", `${root}/volume`)).toBe(`${root}/volume`);
  } finally {
    rmSync(root, { recursive: true, force: true });
  }
});
