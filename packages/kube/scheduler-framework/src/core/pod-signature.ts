import type { PlacedPod } from "./node-snapshot.js";
import { familyOf } from "./pod-families.js";

/** Pods with the same signature have the same requirements of a node. */
export function signatureOf({ pod, family = familyOf(pod) }: PlacedPod): string {
  const { spec } = pod;
  const parts = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])].map(({ image, resources, ports, restartPolicy }) => [
    ...[image, resources?.requests, restartPolicy],
    ports?.map(({ hostPort, hostIP, protocol }) => (hostPort ? [hostPort, hostIP, protocol] : 0)),
  ]);
  const { nodeSelector, tolerations, overhead, resources, schedulerName } = spec ?? {};
  const choice = spec?.affinity?.nodeAffinity;
  const images = spec?.volumes?.flatMap(({ image }) => image?.reference ?? []);
  return family + JSON.stringify([parts, images, nodeSelector, choice, tolerations, overhead, resources, schedulerName, spec?.nodeName]);
}
