import { podOfDirectory, slicePath, sliceProperties } from "./slices.js";

it("names slices as upstream does, and finds the pod again", () => {
  const path = slicePath("/kubepods/burstable/pod12-ab-34");
  expect(path).toBe("/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-pod12_ab_34.slice");
  expect(slicePath("/kubepods/podx")).toBe("/kubepods.slice/kubepods-podx.slice");
  expect(
    ["pod12-ab-34", path.split("/").at(-1) ?? "", "burstable", "kubepods-burstable.slice", "cgroup.procs"].map(podOfDirectory),
  ).toEqual([...["12-ab-34", "12-ab-34"], ...[undefined, undefined, undefined]]);
});

it("tells systemd limits in its own units", () => {
  const settings = { cpuShares: 1024, cpuQuotaUs: 25_500, cpuPeriodUs: 100_000, memoryLimitBytes: 2 ** 20, pidsMax: 9 };
  expect(sliceProperties(settings, 2)).toEqual([
    ["CPUWeight", "t", 39n],
    ["CPUQuotaPerSecUSec", "t", 260_000n],
    ["MemoryMax", "t", 1_048_576n],
    ["TasksMax", "t", 9n],
  ]);
  expect(sliceProperties({ cpuShares: 2 }, 1)).toEqual([["CPUShares", "t", 2n]]);
});
