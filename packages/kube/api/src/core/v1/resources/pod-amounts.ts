// What a pod asks for as a whole. Source: kubernetes component-helpers resource.
import type { corev1 } from "@lenj/proto/k8s";
import { type Amounts, addAmounts, maxAmounts, nothing, parseAmounts, pickAmounts } from "./amounts.js";
import { isHugePages } from "./resource-names.js";

type Which = "requests" | "limits";

/** What `spec.resources` may name. */
export const isPodLevelResource = (name: string): boolean => name === "cpu" || name === "memory" || isHugePages(name);

interface Arithmetic<T> {
  readonly nothing: T;
  readonly add: (a: T, b: T) => T;
  readonly max: (a: T, b: T) => T;
}

/** The larger of what all containers need together and what the start needs at its worst: each init container beside the sidecars before it. */
export function peakNeed<T>(spec: corev1.PodSpec | undefined, of: (container: corev1.Container) => T, arithmetic: Arithmetic<T>): T {
  const { nothing, add, max } = arithmetic;
  const running = (spec?.containers ?? []).reduce((sum, container) => add(sum, of(container)), nothing);
  let sidecars = nothing;
  let worstStart = nothing;
  for (const container of spec?.initContainers ?? []) {
    const during = add(sidecars, of(container));
    if (container.restartPolicy === "Always") sidecars = during;
    worstStart = max(worstStart, during);
  }
  return max(add(running, sidecars), worstStart);
}

type AmountsOf = (container: corev1.Container) => Amounts;

export const containersNeed = (
  spec: corev1.PodSpec | undefined,
  which: Which,
  of: AmountsOf = ({ resources }) => parseAmounts(resources?.[which]),
): Amounts => peakNeed(spec, of, { nothing, add: addAmounts, max: maxAmounts });

/** What the containers need, but for what the pod says as a whole. */
export function sumContainers({ spec }: corev1.Pod, which: Which, of?: AmountsOf): Amounts {
  return new Map([...containersNeed(spec, which, of), ...pickAmounts(parseAmounts(spec?.resources?.[which]), isPodLevelResource)]);
}
