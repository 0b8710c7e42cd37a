import { csiDriver } from "./index.js";

it("warns of what a driver asks for and nobody does", () => {
  const warnings = (spec: object): readonly string[] | undefined =>
    csiDriver.strategy.warningsOnCreate?.({ metadata: { name: "disk.example.com" }, spec } as never, {} as never);
  expect(warnings({ storageCapacity: true, seLinuxMount: true })).toEqual(["spec.seLinuxMount: the field has no effect"]);
  expect(warnings({ preventPodSchedulingIfMissing: true, nodeAllocatableUpdatePeriodSeconds: 60 })).toHaveLength(1);
  expect(warnings({ attachRequired: true, seLinuxMount: false })).toEqual([]);
});
