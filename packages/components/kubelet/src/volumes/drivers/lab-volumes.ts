// Announces the volumes that outlast a power-off to the node's lab, which may mount a volatile view of each.
import { existsSync } from "node:fs";
import { mkdir, realpath } from "node:fs/promises";
import { sendVolumeMessage, volumeSocket } from "@lenj/component-base";
import { podContainers } from "../../pods/core/containers.js";
import { podName, podNamespace, podUID } from "../../pods/core/identity.js";
import type { ReadyVolume } from "../../pods/pod-ports.js";
import type { VolumePlugin, VolumeRequest } from "../plugin.js";

function obstacleOf({ volume, facts: { pod } }: VolumeRequest, { claim }: ReadyVolume): string | undefined {
  if (volume.hostPath !== undefined) return "it is a hostPath";
  if (volume.csi !== undefined) return "a CSI driver provides it";
  return claim?.obstacle ?? (pod.spec?.hostUsers === false ? "its pod has `hostUsers: false`" : undefined);
}

async function announce(given: VolumeRequest, ready: ReadyVolume): Promise<ReadyVolume> {
  const { volume, facts, directory } = given;
  const { pod } = facts;
  if (volume.emptyDir?.medium === "Memory" || !existsSync(volumeSocket)) return ready;
  const namespace = podNamespace(pod);
  const obstacle = obstacleOf(given, ready);
  const mounts = podContainers(pod).flatMap(({ container }) => container.volumeMounts?.filter(({ name }) => name === volume.name) ?? []);
  if (obstacle === undefined) await mkdir(directory, { recursive: true, mode: 0o750 });
  // A hostPath without a type need not exist. The runtime would create it in the same way, but only after the lab has opened it.
  if (obstacle === undefined && !existsSync(ready.path)) await mkdir(ready.path, { recursive: true, mode: 0o755 });
  const { isMounted } = await sendVolumeMessage({
    type: "use",
    podUID: podUID(pod),
    namespace,
    name: ready.claim === undefined ? `pod/${namespace}/${podName(pod)}/${volume.name}` : `pvc/${namespace}/${ready.claim.name}`,
    path: obstacle === undefined ? await realpath(ready.path) : ready.path,
    target: directory,
    isWritable: ready.isReadOnly !== true && (ready.isDevice === true || mounts.some(({ readOnly }) => readOnly !== true)),
    isVolatile: ready.claim?.isVolatile === true,
    obstacle,
  });
  return isMounted ? { ...ready, path: directory } : ready;
}

export const announcing = (plugin: VolumePlugin): VolumePlugin => ({
  async find(given) {
    const ready = await plugin.find(given);
    return ready && (await announce(given, ready));
  },
  setUp: async (given) => announce(given, await plugin.setUp(given)),
});

/** Call it before the pod's volumes are unmounted, because a volatile view keeps its directory busy. */
export async function releaseVolumes(uid: string, volumesDirectory: string): Promise<void> {
  const hasAny = ["claim", "empty-dir", "host-path", "csi"].some((plugin) => existsSync(`${volumesDirectory}/kubernetes.io~${plugin}`));
  if (hasAny && existsSync(volumeSocket)) await sendVolumeMessage({ type: "release", podUID: uid });
}
