import { failureEvents, NotAttachedError, StepError, VolumeError } from "./volume-error.js";

const failed = (volume: string, cause: Error, volumeMode?: "Block" | "Filesystem"): VolumeError =>
  Object.assign(new VolumeError(volume, cause.message, { cause }), {
    bound: volumeMode && { metadata: { name: "pv" }, spec: { volumeMode } },
  });

it.each([
  [new Error("no"), undefined, "FailedMount", 'MountVolume.SetUp failed for volume "v" : no'],
  [new StepError("stage", "no"), "Filesystem", "FailedMount", 'MountVolume.MountDevice failed for volume "pv" : no'],
  [new Error("no"), "Block", "FailedMapVolume", 'MapVolume.MapPodDevice failed for volume "pv" : no'],
  [new StepError("expandInUse", "no"), "Block", "VolumeResizeFailed", 'NodeExpandVolume.NodeExpandVolume failed for volume "pv" : no'],
] as const)("names the step and the PersistentVolume (%#)", (cause, mode, reason, message) =>
  expect(failureEvents([failed("v", cause, mode)])).toEqual([[reason, message]]),
);

it("has one Event for the volumes that cannot be resolved, and none for those that are not attached", () =>
  expect(failureEvents([failed("b", new StepError("resolve", "gone")), failed("a", new NotAttachedError("later"))])).toEqual([
    [
      "FailedMount",
      "Unable to attach or mount volumes: unmounted volumes=[a b], unattached volumes=[a], failed to process volumes=[b]: gone",
    ],
  ]));
