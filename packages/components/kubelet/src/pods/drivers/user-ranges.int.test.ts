import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { UserRanges } from "./user-ranges.js";

it("gives each pod a range of its own, the same after a restart, and that of a pod that is gone to the next", async () => {
  const directory = await mkdtemp(join(tmpdir(), "lenj-users-"));
  try {
    for (const uid of ["a", "b", "c"]) await mkdir(join(directory, uid));
    const ranges = new UserRanges(directory);
    const first = await Promise.all([ranges.rangeOf("a"), ranges.rangeOf("b")]);
    expect(first.map((range) => range.firstID)).toEqual([65_536, 131_072]);
    const restarted = new UserRanges(directory);
    expect(await restarted.rangeOf("b")).toEqual(first[1]);
    await rm(join(directory, "a"), { recursive: true });
    expect(await restarted.rangeOf("c")).toEqual(first[0]);
  } finally {
    await rm(directory, { recursive: true });
  }
});
