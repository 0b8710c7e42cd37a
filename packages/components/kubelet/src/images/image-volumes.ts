// Images that a container mounts as volumes. The runtime mounts them; the kubelet sees to it that they are there.
import type { corev1 } from "@lenj/proto/k8s";
import type { ImageFailure, PodImages } from "../pods/pod-ports.js";

type EnsureInput = Parameters<PodImages["ensure"]>[0];

/** Volume name → image ID, or why the first that is missing cannot be had. */
export async function ensureImageVolumes(images: PodImages, input: EnsureInput): Promise<ReadonlyMap<string, string> | ImageFailure> {
  const { pod, container } = input;
  const mounted = new Set((container.volumeMounts ?? []).map((mount) => mount.name));
  const found = new Map<string, string>();
  for (const volume of pod.spec?.volumes ?? []) {
    if (volume.image === undefined || !mounted.has(volume.name)) continue;
    const { reference, pullPolicy } = volume.image;
    const wanted: corev1.Container = {
      // The key of a restored snapshot: see restored-images.ts.
      name: `${container.name}:${volume.name}`,
      image: reference ?? "",
      ...(pullPolicy === undefined ? {} : { imagePullPolicy: pullPolicy }),
    };
    const image = await images.ensure({ ...input, container: wanted });
    if ("reason" in image) return image;
    found.set(volume.name, image.id);
  }
  return found;
}
