// The annotations that the kubelet adds to its copy of a pod. The downward API and mirror pods show them. Upstream: pkg/kubelet/config.
import type { corev1 } from "@lenj/proto/k8s";
import { annotations } from "./identity.js";

/** Replaces values that the pod's author set. `known` is the kubelet's previous copy, which has the time of first sight. */
export function withSource(pod: corev1.Pod, source: "api" | "file", nowMs: number, known?: corev1.Pod): corev1.Pod {
  const seen = known?.metadata?.annotations?.[annotations.configSeen] ?? new Date(nowMs).toISOString().replace("Z", "000000Z");
  const own = { [annotations.configSeen]: seen, [annotations.configSource]: source };
  return { ...pod, metadata: { ...pod.metadata, annotations: { ...pod.metadata?.annotations, ...own } } };
}
