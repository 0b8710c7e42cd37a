// Measures the volumes of a pod. A hostPath has no statistics. Upstream: pkg/kubelet/server/stats/volume_stat_calculator.go.
import { claimNamesOf } from "@lenj/api/volume-matching";
import type { Clock } from "@lenj/base";
import type { corev1 } from "@lenj/proto/k8s";
import { podNamespace, podUID } from "../../pods/core/identity.js";
import { volumePlugin } from "../../volumes/core/plan.js";
import type { CSIVolumes } from "../../volumes/csi/csi-volumes.js";
import type { PodVolumes } from "../../volumes/pod-volumes.js";
import type { VolumeUsage } from "../core/usage.js";
import { DirectorySizes } from "./directory-size.js";
import { readFileSystem } from "./node-usage.js";

export type MeasureVolumes = (pod: corev1.Pod) => Promise<VolumeUsage[]>;

const isEphemeralStorage = ({ emptyDir, configMap }: corev1.Volume): boolean => (emptyDir ? !emptyDir.medium : configMap !== undefined);

/** `ephemeral` measures only what counts as ephemeral storage, and calls no driver. A driver that does not respond yields no statistics. */
export function volumeMeter(
  volumes: Pick<PodVolumes, "get">,
  csi: Pick<CSIVolumes, "measure">,
  clock: Clock,
): Record<"all" | "claims" | "ephemeral", MeasureVolumes> {
  const sizes = new DirectorySizes(clock);
  const measure = async (pod: corev1.Pod, wanted: readonly corev1.Volume[]): Promise<VolumeUsage[]> => {
    let driven: ReturnType<typeof csi.measure> | undefined;
    const found = wanted.map(async (volume): Promise<VolumeUsage[]> => {
      const [{ name }, plugin, atMs] = [volume, volumePlugin(volume), clock.wallMs()];
      const { path, isLocal, isDevice } = volumes.get(podUID(pod), name) ?? {};
      if (path === undefined || plugin === "host-path") return [];
      if (plugin !== "claim" && plugin !== "csi") {
        const [fs, { bytes, inodes }] = await Promise.all([readFileSystem(path, atMs), sizes.measure(path)]);
        return [{ atMs, ...fs, usedBytes: bytes, inodesUsed: inodes, name, isEphemeralStorage: isEphemeralStorage(volume) }];
      }
      driven ??= csi.measure(podUID(pod), new AbortController().signal).catch(() => new Map());
      const usage = (await driven).get(path) ?? (isLocal && !isDevice ? await readFileSystem(path, atMs) : undefined);
      const claim = claimNamesOf(pod).find((one) => one.volume === name)?.claim;
      return usage === undefined ? [] : [{ atMs, ...usage, name, ...(claim && { claim: { namespace: podNamespace(pod), name: claim } }) }];
    });
    return (await Promise.all(found)).flat();
  };
  return {
    all: (pod) => measure(pod, pod.spec?.volumes ?? []),
    claims: (pod) =>
      measure(
        pod,
        (pod.spec?.volumes ?? []).filter((volume) => volumePlugin(volume) === "claim"),
      ),
    ephemeral: (pod) => measure(pod, (pod.spec?.volumes ?? []).filter(isEphemeralStorage)),
  };
}
