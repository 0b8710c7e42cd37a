// Usage of nodes and pods as metrics.k8s.io tells it, from what a kubelet says of itself. Pure.
// Source: metrics-server pkg/api, k8s.io/kubelet pkg/apis/stats/v1alpha1.
import { defined } from "@lenj/base";
import type { corev1, metav1, metricsv1beta1 } from "@lenj/proto/k8s";

/** The part of a kubelet's /stats/summary that is read here. */
export interface UsageSummary {
  readonly node: Usage;
  readonly pods?: readonly {
    readonly podRef: { readonly name: string; readonly namespace: string; readonly uid: string };
    readonly containers?: readonly (Usage & { readonly name: string })[];
  }[];
}

export interface Usage {
  readonly cpu?: { readonly time?: string; readonly usageNanoCores?: number };
  readonly memory?: { readonly time?: string; readonly workingSetBytes?: number };
}

/** Over which time the kubelet takes the mean. */
const WINDOW = "10s";

/** Undefined: the kubelet has not measured it yet. */
export function nodeMetricsOf({ metadata }: corev1.Node, { node }: UsageSummary): metricsv1beta1.NodeMetrics | undefined {
  const usage = usageOf(node);
  const timestamp = node.cpu?.time;
  return usage && timestamp ? { metadata: about(metadata), timestamp, window: WINDOW, usage } : undefined;
}

export function podMetricsOf({ metadata }: corev1.Pod, { pods = [] }: UsageSummary): metricsv1beta1.PodMetrics | undefined {
  const containers = pods.find(({ podRef }) => podRef.uid === metadata?.uid)?.containers ?? [];
  const measured = containers.flatMap((container) => {
    const usage = usageOf(container);
    return usage === undefined ? [] : [{ name: container.name, usage }];
  });
  const timestamp = containers.map(({ cpu }) => cpu?.time ?? "").sort()[0];
  // Part of a pod would be taken for all of it.
  if (!timestamp || measured.length < containers.length) return undefined;
  return { metadata: about(metadata), timestamp, window: WINDOW, containers: measured };
}

function usageOf({ cpu, memory }: Usage): Record<string, string> | undefined {
  if (cpu?.usageNanoCores === undefined || memory?.workingSetBytes === undefined) return undefined;
  return { cpu: `${cpu.usageNanoCores}n`, memory: `${Math.round(memory.workingSetBytes / 1024)}Ki` };
}

function about({ name, namespace, labels, creationTimestamp }: metav1.ObjectMeta = {}): metav1.ObjectMeta {
  return {
    ...defined({ name, namespace, labels, creationTimestamp }),
  };
}
