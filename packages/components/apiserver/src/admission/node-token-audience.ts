// Whether a pod's volumes give a reason to ask for a token with a certain audience. Source: noderestriction podReferencesAudience.
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../auth/ports.js";

type Pod = KubeObject & corev1.Pod;

/** `audience` is "" for the API server's own. `problems` names the objects that are missing to tell. */
export function podUsesAudience(reader: ObjectReader, pod: Pod, audience: string): { isUsed: boolean; problems: string[] } {
  const problems: string[] = [];
  const get = <T>(group: string, kind: string, name = "", namespace?: string): T | undefined => {
    const found = reader.get({ group, resource: `${kind}s` }, namespace, name);
    if (found === undefined) problems.push(`${kind}${group && `.${group}`} "${name}" not found`);
    return found as T | undefined;
  };
  const driverOf = (volume: corev1.Volume): string | undefined => {
    const claimName = volume.ephemeral === undefined ? volume.persistentVolumeClaim?.claimName : `${pod.metadata?.name}-${volume.name}`;
    if (claimName === undefined) return volume.csi?.driver;
    const claim = get<corev1.PersistentVolumeClaim>("", "persistentvolumeclaim", claimName, pod.metadata?.namespace);
    return claim && get<corev1.PersistentVolume>("", "persistentvolume", claim.spec?.volumeName)?.spec?.csi?.driver;
  };
  const isUsed = (pod.spec?.volumes ?? []).some((volume) => {
    const driver = driverOf(volume);
    const requests = [
      ...(volume.projected?.sources ?? []).flatMap(({ serviceAccountToken }) => serviceAccountToken ?? []),
      ...((driver && get<storagev1.CSIDriver>("storage.k8s.io", "csidriver", driver)?.spec?.tokenRequests) || []),
    ];
    return requests.some((request) => (request.audience ?? "") === audience);
  });
  return { isUsed, problems };
}
