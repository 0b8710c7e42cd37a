// An ordinary user on cgroup v1 gets only some hierarchies. A directory stands in for the one that was delegated.
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { LinuxContainerResources } from "@lenj/proto/cri";
import { Cgroups } from "./cgroups.js";

it("applies the limits of the controllers that it has, and skips the others", () => {
  const root = mkdtempSync(`${tmpdir()}/lenj-cgroups-`);
  try {
    const cgroups = new Cgroups(`1 1 0:1 / ${root} rw - cgroup cgroup rw,memory`);
    cgroups.create("/container");
    cgroups.applyLimits("/container", LinuxContainerResources.fromPartial({ cpusetCpus: "0-1", memoryLimitInBytes: 1n << 26n }));
    expect(readFileSync(`${root}/container/memory.limit_in_bytes`, "utf8")).toBe("67108864");
  } finally {
    rmSync(root, { recursive: true });
  }
});
