// Reads the volume limits of CSI drivers again, as often as their CSIDriver objects say. Source: pkg/volume/csi/csi_node_updater.go.
import { type Clock, delay, type Logger } from "@lenj/base";
import { resources } from "@lenj/client";
import type { storagev1 } from "@lenj/proto/k8s";
import { describeCRIError } from "../../cri/core/errors.js";
import type { APIObjects } from "../../pods/pod-ports.js";
import type { StorageDrivers } from "./storage-drivers.js";

export interface VolumeLimitPorts {
  readonly drivers: Pick<StorageDrivers, "names" | "refresh">;
  readonly objects: Pick<APIObjects, "get">;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The shortest period that the API accepts. The CSIDriver objects are read this often. */
const checkMs = 10_000;

export async function refreshVolumeLimits({ drivers, objects, clock, logger }: VolumeLimitPorts, signal: AbortSignal): Promise<void> {
  const refreshedAtMs = new Map<string, number>();
  for (let waitMs = checkMs; ;) {
    await delay(clock, waitMs, signal);
    waitMs = checkMs;
    for (const name of drivers.names) {
      try {
        const driver = await objects.get<storagev1.CSIDriver>(resources.csiDrivers, undefined, name, signal);
        const periodMs = Number(driver?.spec?.nodeAllocatableUpdatePeriodSeconds ?? 0) * 1000;
        if (periodMs === 0) continue;
        const leftMs = (refreshedAtMs.get(name) ?? Number.NEGATIVE_INFINITY) + periodMs - clock.monotonicMs();
        if (leftMs > 0) {
          waitMs = Math.min(waitMs, Math.ceil(leftMs));
          continue;
        }
        refreshedAtMs.set(name, clock.monotonicMs());
        await drivers.refresh(name, signal);
      } catch (error) {
        signal.throwIfAborted();
        logger.warn("Failed to update the volume limit of a CSI driver", { driver: name, error: describeCRIError(error) });
      }
    }
  }
}
