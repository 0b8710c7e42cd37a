// A pod's requests and limits as exact quantities, for its status and for messages. Upstream: k8s.io/component-helpers/resource.
import { sumContainers } from "@lenj/api/pod-amounts";
import { Quantity } from "@lenj/apimachinery";
import type { corev1 } from "@lenj/proto/k8s";

/** Includes init containers, sidecars and the overhead. The overhead raises only limits that are set. */
export function podTotal(pod: corev1.Pod, which: "requests" | "limits"): Record<string, string> {
  const total = new Map(sumContainers(pod, which));
  for (const [name, text] of Object.entries(pod.spec?.overhead ?? {})) {
    const [own, overhead] = [total.get(name), Quantity.parse(text)];
    if (which === "requests" || own?.isZero() === false) total.set(name, own?.add(overhead) ?? overhead);
  }
  return Object.fromEntries([...total].map(([name, quantity]) => [name, quantity.toString()]));
}
