// Whether a pod's volumes give a reason to ask for a token with a certain audience. Source: noderestriction podReferencesAudience.
import type { corev1, storagev1 } from "@lenj/proto/k8s";
import type { KubeObject, ObjectReader } from "../auth/ports.js";

type Pod = KubeObject & corev1.Pod;

/** The CSI drivers that replace in-tree volume types. Source: staging/csi-translation-lib. */
const migratedDrivers = {
  awsElasticBlockStore: "ebs.csi.aws.com",
  azureDisk: "disk.csi.azure.com",
  azureFile: "file.csi.azure.com",
  cinder: "cinder.csi.openstack.org",
  gcePersistentDisk: "pd.csi.storage.gke.io",
  portworxVolume: "pxd.portworx.com",
  vsphereVolume: "csi.vsphere.vmware.com",
};

const driverOfSource = (source: corev1.Volume | corev1.PersistentVolumeSpec = {}): string | undefined =>
  source.csi?.driver ?? Object.entries(migratedDrivers).find(([type]) => type in source)?.[1];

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
    if (claimName === undefined) return driverOfSource(volume);
    const claim = get<corev1.PersistentVolumeClaim>("", "persistentvolumeclaim", claimName, pod.metadata?.namespace);
    return claim && driverOfSource(get<corev1.PersistentVolume>("", "persistentvolume", claim.spec?.volumeName)?.spec);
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
