// What a pod asks for as a whole. Source: kubernetes component-helpers resource.
import type { corev1 } from "@lenj/proto/k8s";
import { type Amounts, addAmounts, maxAmounts, nothing, parseAmounts, pickAmounts } from "./amounts.js";
import { isHugePages } from "./resource-names.js";

type Which = "requests" | "limits";

/** What `spec.resources` may name. */
export const isPodLevelResource = (name: string): boolean => name === "cpu" || name === "memory" || isHugePages(name);

/** The larger of what all containers need together and what the start needs at its worst: each init container beside the sidecars before it. */
export function containersNeed(spec: corev1.PodSpec | undefined, which: Which): Amounts {
  const of = (container: corev1.Container): Amounts => parseAmounts(container.resources?.[which]);
  const running = (spec?.containers ?? []).map(of).reduce(addAmounts, nothing);
  let sidecars = nothing;
  let worstStart = nothing;
  for (const container of spec?.initContainers ?? []) {
    const during = addAmounts(sidecars, of(container));
    if (container.restartPolicy === "Always") sidecars = during;
    worstStart = maxAmounts(worstStart, during);
  }
  return maxAmounts(addAmounts(running, sidecars), worstStart);
}

/** What the containers need, but for what the pod says as a whole. */
export function sumContainers({ spec }: corev1.Pod, which: Which): Amounts {
  return new Map([...containersNeed(spec, which), ...pickAmounts(parseAmounts(spec?.resources?.[which]), isPodLevelResource)]);
}
