// What a metrics server says, one that is always right: an app's work, shared by the pods that are ready for it.
import type { GroupVersionResource, KubeObject, ListResult, SelectOptions } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { startWallMs } from "@lenj/virtual-world";
import { isActive, isReady } from "../checkers/facts.js";
import { busyMilliCPU } from "../workload/manifests.js";
import type { Environment } from "./environment.js";

export const podMetrics: GroupVersionResource = { group: "metrics.k8s.io", version: "v1beta1", resource: "pods" };

const windowSeconds = 10;

export function listPodMetrics<T extends KubeObject>(env: Environment, options: SelectOptions = {}): ListResult<T> {
  const { namespace = "", labelSelector = "" } = options;
  const app = labelSelector.slice(labelSelector.indexOf("=") + 1);
  const pods = env.ledger
    .list<corev1.Pod>("Pod")
    .filter((pod) => pod.metadata?.namespace === namespace && pod.metadata.labels?.["app"] === app && isActive(pod) && isReady(pod));
  // Rounded up it would be work that is not there, and a pod more for it.
  const milliCPU = Math.floor(((env.work.get(`${namespace}/${app}`) ?? 0) * busyMilliCPU) / pods.length);
  const timestamp = new Date(startWallMs + env.loop.nowMs).toISOString();
  const items = pods.map(({ metadata }) => ({
    metadata: { name: metadata?.name, namespace },
    timestamp,
    window: `${windowSeconds}s`,
    containers: [{ name: "main", usage: { cpu: `${milliCPU}m` } }],
  }));
  return { items: items as unknown as T[], resourceVersion: "" };
}
