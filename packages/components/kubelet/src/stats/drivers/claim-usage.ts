// PVC usage as reported by CSI drivers, which alerts on full volumes depend on.
import { claimNamesOf } from "@lenj/api/volume-matching";
import type { corev1 } from "@lenj/proto/k8s";
import { podNamespace, podUID } from "../../pods/core/identity.js";
import type { CSIVolumes } from "../../volumes/csi/csi-volumes.js";
import type { PodVolumes } from "../../volumes/pod-volumes.js";
import type { VolumeUsage } from "../core/usage.js";

export interface ClaimUsagePorts {
  readonly volumes: Pick<PodVolumes, "pathOf">;
  readonly csi: Pick<CSIVolumes, "measure">;
  readonly wallMs: () => number;
}

/** If a driver does not respond, its pod has no volume statistics. */
export async function readClaimUsage({ volumes, csi, wallMs }: ClaimUsagePorts, pod: corev1.Pod): Promise<VolumeUsage[]> {
  const claims = claimNamesOf(pod);
  if (claims.length === 0) return [];
  const measured = await csi.measure(podUID(pod), new AbortController().signal).catch(() => undefined);
  return claims.flatMap(({ volume, claim }) => {
    const usage = measured?.get(volumes.pathOf(podUID(pod), volume) ?? "");
    return usage === undefined ? [] : [{ atMs: wallMs(), ...usage, name: volume, claim: { namespace: podNamespace(pod), name: claim } }];
  });
}
