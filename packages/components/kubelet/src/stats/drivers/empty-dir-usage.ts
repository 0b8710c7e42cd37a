// Measures the emptyDir volumes on the node's disk.
import { join } from "node:path";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { podUID } from "../../pods/core/identity.js";
import type { VolumeUsage } from "../core/usage.js";
import { DirectorySizes } from "./directory-size.js";

export type MeasureEmptyDirs = (pod: corev1.Pod) => Promise<VolumeUsage[]>;

export function emptyDirMeter(rootDirectory: string, clock: Clock): MeasureEmptyDirs {
  const sizes = new DirectorySizes(clock);
  return (pod) => {
    const parent = join(rootDirectory, "pods", podUID(pod), "volumes", "kubernetes.io~empty-dir");
    const onDisk = (pod.spec?.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && (emptyDir.medium ?? "") === "");
    return Promise.all(onDisk.map(async ({ name }) => ({ name, atMs: clock.wallMs(), usedBytes: await sizes.bytes(join(parent, name)) })));
  };
}
