// How full the volumes of claims are, as their drivers tell. Alerts on volumes that fill up stand on it.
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

/** A driver that does not answer leaves its pod without numbers. */
export async function readClaimUsage({ volumes, csi, wallMs }: ClaimUsagePorts, pod: corev1.Pod): Promise<VolumeUsage[]> {
  const claims = claimNamesOf(pod);
  if (claims.length === 0) return [];
  const measured = await csi.measure(podUID(pod), new AbortController().signal).catch(() => undefined);
  return claims.flatMap(({ volume, claim }) => {
    const usage = measured?.get(volumes.pathOf(podUID(pod), volume) ?? "");
    return usage === undefined ? [] : [{ atMs: wallMs(), ...usage, name: volume, claim: { namespace: podNamespace(pod), name: claim } }];
  });
}
