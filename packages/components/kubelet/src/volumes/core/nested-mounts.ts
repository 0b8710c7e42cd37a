// Places inside a read-only volume on which a container mounts others: no runtime can make them there. Upstream: pkg/volume/util/nested_volumes.go.
import { pathSegments } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { podContainers } from "../../pods/core/containers.js";

/** Relative to the volume's root, and never outside it. */
export function nestedMountPoints(pod: corev1.Pod, volume: string): string[] {
  return podContainers(pod).flatMap(({ container: { volumeMounts = [] } }) => {
    const directories = volumeMounts.map(directoryOf);
    // Also below the mount of a subPath, although the directory is then made at the volume's root.
    return volumeMounts
      .filter(({ name }) => name === volume)
      .map(directoryOf)
      .flatMap((own) => {
        const below = directories.filter((directory) => directory !== own && directory.startsWith(own));
        return below
          .filter((one) => !below.some((other) => other !== one && one.startsWith(other)))
          .map((one) => one.slice(own.length, -1));
      });
  });
}

/** With a slash at its end, and without "." and "..". */
const directoryOf = ({ mountPath }: corev1.VolumeMount): string => ["", ...pathSegments(mountPath), ""].join("/");
