// When the change happened that a write of Endpoints or EndpointSlices reflects. Proxies measure their latency from that time.
// Source: staging/endpointslice/util/trigger_time_tracker.go.
import { objectName } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import { readyCondition } from "../../core/pod-state.js";

export const TRIGGER_TIME = "endpoints.kubernetes.io/last-change-trigger-time";

/** Remembers, for each Service, the times of its creation and of its pods' readiness changes that have been published. */
export class TriggerTimes {
  readonly #published = new Map<string, ReadonlyMap<string, string>>();

  /** The earliest change that is not published yet. Undefined if the changes have no time, like the deletion of a pod. */
  earliest(service: corev1.Service, pods: readonly corev1.Pod[]): string | undefined {
    const known = this.#published.get(objectName(service));
    if (known === undefined) return service.metadata?.creationTimestamp;
    return [...timesOf(service, pods)].flatMap(([name, time]) => (time > (known.get(name) ?? "") ? [time] : [])).sort()[0];
  }

  onPublished(service: corev1.Service, pods: readonly corev1.Pod[]): void {
    this.#published.set(objectName(service), timesOf(service, pods));
  }

  forget(serviceKey: string): void {
    this.#published.delete(serviceKey);
  }
}

/** By pod name; the Service has the empty name. */
function timesOf(service: corev1.Service, pods: readonly corev1.Pod[]): ReadonlyMap<string, string> {
  const times = new Map(pods.map((pod) => [pod.metadata?.name ?? "", readyCondition(pod)?.lastTransitionTime ?? ""]));
  return times.set("", service.metadata?.creationTimestamp ?? "");
}
