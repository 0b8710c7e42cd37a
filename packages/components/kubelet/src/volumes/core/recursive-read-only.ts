// Whether what is mounted below a read-only volume is read-only, too. Upstream: resolveRecursiveReadOnly in kubelet_pods.go.
import type { corev1 } from "@lenj/proto/k8s";
import { KubeletCoreError } from "../../pods/core/errors.js";

/** `isSupported`: the pod's runtime can. Throws KubeletCoreError "CONFIG" for a mount that wants what cannot be. */
export function isRecursiveReadOnly(mount: corev1.VolumeMount, isSupported: boolean): boolean {
  const mode = mount.recursiveReadOnly ?? "Disabled";
  if (mode === "Disabled") return false;
  const refuse = (why: string): KubeletCoreError =>
    new KubeletCoreError(
      "CONFIG",
      `failed to resolve recursive read-only mode: volume ${JSON.stringify(mount.name)} requested recursive read-only mode, but it is ${why}`,
    );
  if (mount.readOnly !== true) throw refuse("not read-only");
  if ((mount.mountPropagation ?? "None") !== "None")
    throw refuse(`not compatible with propagation ${JSON.stringify(mount.mountPropagation)}`);
  if (mode === "Enabled" && !isSupported) throw refuse("not supported by the runtime");
  return isSupported;
}

/** The container's mounts as its status shows them: the API alone knows the names of volumes. */
export function mountStatuses(container: corev1.Container, isSupported: boolean): corev1.VolumeMountStatus[] {
  return (container.volumeMounts ?? []).map((mount) => ({
    name: mount.name,
    mountPath: mount.mountPath,
    ...(mount.readOnly === true ? { readOnly: true, recursiveReadOnly: modeInUse(mount, isSupported) } : {}),
  }));
}

function modeInUse(mount: corev1.VolumeMount, isSupported: boolean): "Enabled" | "Disabled" {
  const wanted = mount.recursiveReadOnly ?? "Disabled";
  return wanted !== "Disabled" && isSupported && (mount.mountPropagation ?? "None") === "None" ? "Enabled" : "Disabled";
}
