// Volume plan: (pod, what is set up of it) → what to do for each volume now. Pure; pod-volumes.ts executes it.
//
// V1. A volume is set up once. Later syncs leave it alone: modes and owners that containers gave it stay.
// V2. Only volumes made from API objects are refreshed, since those objects change under a running pod, and those whose driver asks for it.
// V3. Volumes that no container mounts are not made.
// Source: pkg/kubelet/volumemanager, RequiresRemount of the volume plugins.
import type { corev1 } from "@lenj/proto/k8s";
import { podContainers } from "../../pods/core/containers.js";

/** Named as their directories are: kubernetes.io~<plugin>. "claim": whatever the bound persistent volume is. */
export type VolumePluginName = "host-path" | "empty-dir" | "configmap" | "secret" | "downward-api" | "projected" | "csi" | "claim";

export interface VolumeStep {
  readonly verb: "setUp" | "refresh" | "keep";
  readonly volume: corev1.Volume;
  /** Undefined: nothing on this node can make such a volume. */
  readonly plugin: VolumePluginName | undefined;
  readonly because: string;
}

const refreshed: ReadonlySet<VolumePluginName> = new Set(["configmap", "secret", "downward-api", "projected"]);

/** `present`: the volumes that are set up already, by name; those alive may grow or change under the pod. */
export function planVolumes(pod: corev1.Pod, present: ReadonlyMap<string, { readonly isAlive?: boolean }>): VolumeStep[] {
  const mounted = new Set(
    podContainers(pod).flatMap(({ container: { volumeMounts = [], volumeDevices = [] } }) =>
      [...volumeMounts, ...volumeDevices].map(({ name }) => name),
    ),
  );
  return (
    (pod.spec?.volumes ?? [])
      // Images are the runtime's to mount.
      .filter((volume) => mounted.has(volume.name) && volume.image === undefined)
      .map((volume) => {
        const plugin = volumePlugin(volume);
        const known = present.get(volume.name);
        if (known === undefined) return { verb: "setUp", volume, plugin, because: "it is not there" };
        if (known.isAlive === true || (plugin !== undefined && refreshed.has(plugin)))
          return { verb: "refresh", volume, plugin, because: "its source may have changed" };
        return { verb: "keep", volume, plugin, because: "it is set up" };
      })
  );
}

export function volumePlugin(volume: corev1.Volume): VolumePluginName | undefined {
  if (volume.hostPath !== undefined) return "host-path";
  if (volume.emptyDir !== undefined) return "empty-dir";
  if (volume.configMap !== undefined) return "configmap";
  if (volume.secret !== undefined) return "secret";
  if (volume.downwardAPI !== undefined) return "downward-api";
  if (volume.projected !== undefined) return "projected";
  if (volume.csi !== undefined) return "csi";
  if (volume.persistentVolumeClaim !== undefined || volume.ephemeral !== undefined) return "claim";
  return undefined;
}
