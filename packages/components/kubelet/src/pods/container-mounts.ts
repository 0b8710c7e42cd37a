// A container's mounts: its volumes, the pod's hosts file and the termination log. Upstream: makeMounts in kubelet_pods.go.
import type { corev1 } from "@lenj/proto/k8s";
import { type Draft, mountPropagation } from "../cri/core/draft.js";
import type { cri } from "../cri/core/messages.js";
import { isRecursiveReadOnly } from "../volumes/core/recursive-read-only.js";
import { absolutePath, mountedSubPath } from "../volumes/core/sub-path.js";
import { KubeletCoreError } from "./core/errors.js";
import { podUID } from "./core/identity.js";
import type { PodPorts, ReadyVolume } from "./pod-ports.js";

export interface MountsInput {
  readonly pod: corev1.Pod;
  readonly container: corev1.Container;
  readonly volumes: ReadonlyMap<string, ReadyVolume>;
  /** Volume name → image ID, of images that are mounted as volumes. */
  readonly imageVolumes: ReadonlyMap<string, string>;
  readonly environment: ReadonlyMap<string, string>;
  /** Path of the hosts file made for the pod. */
  readonly hostsFile: string;
}

/** Rejects with KubeletCoreError "CONFIG" for a mount that cannot be. */
export async function containerMounts(ports: PodPorts, input: MountsInput): Promise<Draft<cri.Mount>[]> {
  const { pod, container, imageVolumes, environment } = input;
  const uid = podUID(pod);
  const mounts: Draft<cri.Mount>[] = [];
  const handler = ports.runtimeHandler(pod.spec?.runtimeClassName);
  const hasRecursiveReadOnly = ports.runtimeFeatures(handler).recursiveReadOnlyMounts === true;
  for (const [position, mount] of (container.volumeMounts ?? []).entries()) {
    const containerPath = absolutePath(mount.mountPath);
    const image = imageVolumes.get(mount.name);
    if (image !== undefined) {
      mounts.push({ containerPath, image: { image }, imageSubPath: mountedSubPath(mount, environment), readonly: true });
      continue;
    }
    const volume = input.volumes.get(mount.name);
    if (volume === undefined)
      throw new KubeletCoreError(
        "CONFIG",
        `cannot find volume ${JSON.stringify(mount.name)} to mount into container ${JSON.stringify(container.name)}`,
      );

    const subPath = mountedSubPath(mount, environment);
    const part = { uid, path: volume.path, subPath, volumeName: mount.name, containerName: container.name, position };
    mounts.push({
      containerPath,
      hostPath: subPath === "" ? volume.path : await ports.volumes.mountSubPath(part),
      readonly: mount.readOnly === true || volume.isReadOnly === true,
      propagation: mountPropagation[(mount.mountPropagation ?? "None") as keyof typeof mountPropagation] ?? 0,
      recursiveReadOnly: isRecursiveReadOnly(mount, hasRecursiveReadOnly),
    });
  }
  const isMounted = (path: string): boolean => mounts.some((mount) => mount.containerPath === path);
  if (!isMounted("/etc/hosts")) mounts.push({ containerPath: "/etc/hosts", hostPath: input.hostsFile });
  const messagePath = container.terminationMessagePath ?? "/dev/termination-log";
  if (messagePath !== "")
    mounts.push({ containerPath: absolutePath(messagePath), hostPath: await ports.files.makeTerminationLog(uid, container.name) });
  return mounts;
}

/** Volumes that the container sees as block devices. Throws KubeletCoreError "CONFIG"  for one that is missing. */
export function containerDevices(container: corev1.Container, volumes: ReadonlyMap<string, ReadyVolume>): Draft<cri.Device>[] {
  return (container.volumeDevices ?? []).map(({ name, devicePath }) => {
    const volume = volumes.get(name);
    if (volume === undefined)
      throw new KubeletCoreError(
        "CONFIG",
        `cannot find volume ${JSON.stringify(name)} to pass into container ${JSON.stringify(container.name)}`,
      );
    if (!devicePath?.startsWith("/")) throw new KubeletCoreError("CONFIG", `error DevicePath \`${devicePath}\` must be an absolute path`);

    return { containerPath: devicePath, hostPath: volume.path, permissions: volume.isReadOnly === true ? "r" : "mrw" };
  });
}
