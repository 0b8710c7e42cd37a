import { planMounts, type RequestedMount } from "./mount-plan.js";
import { planMountPoints } from "./mount-points.js";

const volume = (containerPath: string, isDirectory = true): RequestedMount => ({
  containerPath,
  source: "/node",
  isDirectory,
  readonly: false,
  recursiveReadonly: false,
  propagation: "private",
});

it("names what lies on the root itself, and nothing within another mount", () => {
  const steps = planMounts({
    requested: [volume("/data/cache"), volume("/data"), volume("/database"), volume("/dev/termination-log", false), volume("/")],
    sandboxFiles: [{ containerPath: "/etc/hosts", source: "/node" }],
    sharedMemory: "/shm",
    devices: [],
    cgroups: [],
    maskedPaths: ["/proc/kcore"],
    readonlyPaths: [],
    privileged: false,
    makesDevices: true,
    ownsNetwork: true,
    terminal: false,
  });
  expect(planMountPoints(steps).map(({ containerPath, isDirectory }) => containerPath + (isDirectory ? "/" : ""))).toEqual([
    ...["/proc/", "/sys/", "/dev/"],
    ...["/data/", "/database/", "/etc/hosts"],
  ]);
});
