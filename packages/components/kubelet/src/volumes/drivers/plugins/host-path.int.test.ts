import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hostPathPlugin, prepareHostPath } from "./host-path.js";

it("makes what it may make, and refuses what is something else", async () => {
  const baseDirectory = await mkdtemp(join(tmpdir(), "lenj-host-path-"));
  try {
    const file = join(baseDirectory, "a", "file");
    const volume = { name: "v", hostPath: { path: file, type: "FileOrCreate" } };
    await expect(hostPathPlugin.setUp({ volume } as never)).rejects.toMatchObject({ code: "ENOENT", path: file });
    await prepareHostPath(join(baseDirectory, "a"), "DirectoryOrCreate");
    expect(await hostPathPlugin.setUp({ volume } as never)).toEqual({ path: file });
    await prepareHostPath(file, "File");
    await expect(prepareHostPath(`${file}/a/b`, "DirectoryOrCreate")).rejects.toThrow(`mkdir ${file}: not a directory`);
    await expect(prepareHostPath(file, "Directory")).rejects.toThrow(`hostPath type check failed: ${file} is not a directory`);
    await expect(prepareHostPath(file, "BlockDevice")).rejects.toThrow(`hostPath type check failed: ${file} is not a block device`);
    expect(await prepareHostPath(file, "")).toBe(false);
  } finally {
    await rm(baseDirectory, { recursive: true });
  }
});
