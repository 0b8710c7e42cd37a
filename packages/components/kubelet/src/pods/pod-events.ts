import { defined } from "@lenj/base";
import type { EventRecorder } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { isStaticPod } from "./core/identity.js";
import type { PodEventRecorder } from "./pod-ports.js";

/** Events about pods and their containers, in upstream's form. */
export class PodEvents implements PodEventRecorder {
  constructor(
    readonly recorder: EventRecorder,
    /** The UID of a static pod's mirror pod, which events must refer to. */
    readonly mirrorUID: (pod: corev1.Pod) => string | undefined,
  ) {}

  record(
    pod: corev1.Pod,
    type: "Normal" | "Warning",
    reason: string,
    message: string,
    containerName?: string,
    annotations?: Readonly<Record<string, string>>,
  ): void {
    const fieldPath = containerName === undefined ? undefined : fieldPathOf(pod, containerName);
    const uid = isStaticPod(pod) ? this.mirrorUID(pod) : pod.metadata?.uid;
    this.recorder.event(
      {
        apiVersion: "v1",
        kind: "Pod",
        namespace: pod.metadata?.namespace ?? "default",
        name: pod.metadata?.name ?? "",
        ...defined({ uid, resourceVersion: pod.metadata?.resourceVersion, fieldPath }),
      },
      type,
      reason,
      message,
      annotations,
    );
  }
}

function fieldPathOf(pod: corev1.Pod, name: string): string {
  if ((pod.spec?.initContainers ?? []).some((container) => container.name === name)) return `spec.initContainers{${name}}`;
  if ((pod.spec?.ephemeralContainers ?? []).some((container) => container.name === name)) return `spec.ephemeralContainers{${name}}`;
  return `spec.containers{${name}}`;
}
