// A pod's requests and limits as exact quantities, for its status and for messages. Upstream: k8s.io/component-helpers/resource.
import { sumContainers } from "@lenj/api/pod-amounts";
import { Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";
import { podLimits } from "../../cgroups/core/pod-resources.js";
import type { PodPhase } from "./phase.js";

/** Includes init containers, sidecars and the overhead. The overhead raises only limits that are set. */
export function podTotal(pod: corev1.Pod, which: "requests" | "limits"): Record<string, string> {
  const total = new Map(sumContainers(pod, which));
  for (const [name, text] of Object.entries(pod.spec?.overhead ?? {})) {
    const [own, overhead] = [total.get(name), Quantity.parse(text)];
    if (which === "requests" || own?.isZero() === false) total.set(name, own?.add(overhead) ?? overhead);
  }
  return Object.fromEntries([...total].map(([name, quantity]) => [name, quantity.toString()]));
}

/** A running pod reports what its cgroup has: only CPU and memory, and no limit that a container leaves open. */
export function podResources(pod: corev1.Pod, phase: PodPhase): Pick<corev1.PodStatus, "resources" | "allocatedResources"> {
  const requests = podTotal(pod, "requests");
  const inCgroup = (name: string): boolean => name === "cpu" || name === "memory";
  const shown = (which: string, total: Record<string, string>, isEnforced: (name: string) => boolean): corev1.ResourceRequirements => {
    const entries = Object.entries(total).filter(([name]) => phase !== "Running" || isEnforced(name));
    return entries.length === 0 ? {} : { [which]: Object.fromEntries(entries) };
  };
  const resources = pod.spec?.resources ?? {
    ...shown("limits", podTotal(pod, "limits"), (name) => inCgroup(name) && name in podLimits(pod)),
    ...shown("requests", requests, inCgroup),
  };
  return {
    ...(Object.keys(requests).length > 0 && { allocatedResources: requests }),
    resources,
  };
}
