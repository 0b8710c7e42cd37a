// Places inside a read-only volume on which a container mounts others: no runtime can make them there. Upstream: pkg/volume/util/nested_volumes.go.
import { pathSegments } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { podContainers } from "../../pods/core/containers.js";

/** Relative to the volume's root, and never outside it. */
export function nestedMountPoints(pod: corev1.Pod, volume: string): string[] {
  return podContainers(pod).flatMap(({ container: { volumeMounts = [] } }) => {
    const wholes = volumeMounts.filter(({ name, subPath, subPathExpr }) => name === volume && !subPath && !subPathExpr).map(directoryOf);
    const directories = volumeMounts.map(directoryOf);
    return wholes.flatMap((whole) =>
      directories
        .filter((directory) => directory !== whole && directory.startsWith(whole))
        .map((directory) => directory.slice(whole.length, -1)),
    );
  });
}

/** With a slash at its end, and without "." and "..". */
const directoryOf = ({ mountPath }: corev1.VolumeMount): string => ["", ...pathSegments(mountPath), ""].join("/");
