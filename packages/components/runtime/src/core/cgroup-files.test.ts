import { LinuxContainerResources } from "@lenj/proto/cri";
import { planLimits } from "./cgroup-files.js";

it("leaves swap to the file that names it, and else gives none beside a limit of memory", () => {
  const swapOf = (unified: Record<string, string>): string[] =>
    planLimits(2, LinuxContainerResources.fromPartial({ memoryLimitInBytes: 1024n, unified }))
      .filter(({ file }) => file === "memory.swap.max")
      .map(({ value }) => value);
  expect([swapOf({ "memory.swap.max": "512" }), swapOf({})]).toEqual([["512"], ["0"]]);
});
