// The paths on which a network fault cannot recognize its peers, because their packets have the address of a node. Pure.
import { objectName } from "@lenj/client";
import { type Fault, hitUnitOf, qualifyTarget, scopeOf } from "@lenj/faults";
import type { corev1 } from "@lenj/proto/k8s";
import { abridge } from "../judge/findings.js";

/** Of all namespaces. */
interface Objects {
  readonly pods: readonly corev1.Pod[];
  /** Undefined if they could not be listed. */
  readonly services: readonly corev1.Service[] | undefined;
}

const hasPeers = (fault: Fault): fault is Fault & { from: string } =>
  scopeOf(fault.target) === "pod" && "from" in fault && !/\/0(,|$)/.test(fault.from);

/** `masked` are the faults for which the lab has counted such packets. */
export function findHiddenPeers(masked: readonly Fault[], objects: Objects): string[] {
  const paths = abridge(
    [...new Set([...hostNetworkClients(masked, objects), ...masqueradedPaths(masked, objects), ...otherClusters(masked)])],
    3,
  ).join(", or ");
  const names = abridge([...new Set(masked.map(({ type, target }) => `${type} of ${target}`))], 3).join(", ");
  const path = otherClusters(masked).length > 0 ? "Connect to the pod's own address, or target its node" : "Connect through a cluster IP";
  const remedy = `${path}. If no peer uses that path, add \`allow: no-hits\`.`;
  return paths === "" ? [] : [`the ${names} spared packets with a node's address, which may have been a peer's ${paths}. ${remedy}`];
}

/** Another cluster reaches every Service through a node. */
const otherClusters = (faults: readonly Fault[]): string[] =>
  faults
    .filter(hasPeers)
    .flatMap(({ from }) => from.split(",").filter((peer) => peer.startsWith("kind-")))
    .map((peer) => `traffic from ${peer} through a Service`);

/** A fault cannot tell these connections from the kubelet's probes. */
function hostNetworkClients(faults: readonly Fault[], { pods }: Objects): string[] {
  const spares = (fault: Fault, client: corev1.Pod): boolean => {
    if (hitUnitOf(fault.type) !== "packet" || scopeOf(fault.target) !== "pod") return false;
    const isPeer = (peer: string): boolean => qualifyTarget(peer) === `pod/${objectName(client)}` || peer === client.status?.podIP;
    // A target that was created during the run may have been on any node.
    const target = pods.find((pod) => `pod/${objectName(pod)}` === fault.target) ?? client;
    return target.spec?.nodeName === client.spec?.nodeName && (!("from" in fault) || fault.from.split(",").some(isPeer));
  };
  return pods
    .filter((pod) => pod.spec?.hostNetwork && faults.some((fault) => spares(fault, pod)))
    .map((pod) => `traffic from ${objectName(pod)} (hostNetwork) to a pod's IP address on the same node`);
}

function masqueradedPaths(faults: readonly Fault[], { pods, services }: Objects): string[] {
  const ends = new Set(
    faults.filter(hasPeers).flatMap(({ target, from }) => [target, ...from.split(",").map((peer) => qualifyTarget(peer))]),
  );
  if (services === undefined) return ends.size === 0 ? [] : ["traffic through a node port, host port or load balancer"];
  const exposed = services.filter(({ spec }) => spec?.type === "NodePort" || spec?.type === "LoadBalancer" || spec?.externalIPs?.length);
  return pods
    .filter((pod) => ends.has(`pod/${objectName(pod)}`) || ends.has(pod.status?.podIP ?? ""))
    .flatMap((pod) => [
      ...exposed
        .filter((service) => mayServe(pod, service))
        .map((service) => `traffic through a node port or external address of Service ${objectName(service)}`),
      ...(pod.spec?.containers?.some(({ ports }) => ports?.some(({ hostPort }) => hostPort))
        ? [`traffic through the host port of pod ${objectName(pod)}`]
        : []),
    ]);
}

const mayServe = ({ metadata }: corev1.Pod, service: corev1.Service): boolean =>
  metadata?.namespace === service.metadata?.namespace &&
  Object.entries(service.spec?.selector ?? {}).every(([key, value]) => metadata?.labels?.[key] === value);
