// Chooses the node's cgroup driver. The runtime's choice overrides the configuration.
// Source: cmd/kubelet/app/server.go, getCgroupDriverFromCRI.
import { type Clock, delay, type Logger } from "@lenj/base";
import type { RuntimeControl } from "../../cri/container-runtime.js";
import type { CgroupDriver } from "../core/cgroup.js";
import { runsSystemd } from "./systemd.js";

/** A runtime that starts together with the kubelet gets this many attempts to respond. */
const attempts = 60;
const attemptMs = 100;

/** Rejects where systemd is to make them and does not run. */
export async function chooseCgroupDriver(
  configured: CgroupDriver,
  {
    cri,
    clock,
    logger,
    hasSystemd = runsSystemd(),
  }: { cri: Pick<RuntimeControl, "cgroupDriver">; clock: Clock; logger: Logger; hasSystemd?: boolean },
): Promise<CgroupDriver> {
  // There is no other way then, and nothing to wait for.
  if (configured === "cgroupfs" && !hasSystemd) return configured;
  const driver = (await askRuntime(cri, clock)) ?? configured;
  if (driver === "systemd" && !hasSystemd)
    throw new Error(
      "systemd not running on this host, cannot use systemd cgroups manager: set cgroupDriver to cgroupfs, and the runtime's as well",
    );
  if (driver !== configured) logger.info("Using cgroup driver setting received from the CRI runtime", { cgroupDriver: driver });
  return driver;
}

async function askRuntime(cri: Pick<RuntimeControl, "cgroupDriver">, clock: Clock): Promise<CgroupDriver | undefined> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    try {
      return await cri.cgroupDriver({ timeoutMs: 5_000 });
    } catch {
      await delay(clock, attemptMs);
    }
  }
  return undefined;
}
