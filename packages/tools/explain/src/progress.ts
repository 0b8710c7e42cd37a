// What is over is no cause. A warning, a log line or an exit explains an object's state only if the object has made no progress since. Pure.
import type { KubeObject } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";

/** A restarted container may run for so long before its pod's conditions change. */
const reportingMsMax = 2_000;

/** Empty if there is none. */
const latest = (times: readonly (string | undefined)[]): string => times.reduce<string>((a, b = "") => (a > b ? a : b), "");

/** When the pod as a whole last got further: it was scheduled, got its sandbox, started a container, or its readiness changed. */
export const podProgress = ({ status }: corev1.Pod): string =>
  latest([
    ...(status?.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime),
    ...(status?.containerStatuses ?? []).map(({ state }) => state?.running?.startedAt),
  ]);

/** Whether the running instance of the container was ready before its pod stopped being so. */
export function hadRecovered({ status }: corev1.Pod, { state }: corev1.ContainerStatus): boolean {
  const ready = status?.conditions?.find(({ type }) => type === "ContainersReady");
  return (
    ready?.status === "False" && Date.parse(ready.lastTransitionTime ?? "") > Date.parse(state?.running?.startedAt ?? "") + reportingMsMax
  );
}

/** For a warning about the container at `fieldPath`, or about the whole pod. What ended a container counts until its successor was ready. */
export function progressAt(pod: corev1.Pod, fieldPath = ""): string {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const own = [...initContainerStatuses, ...containerStatuses].find(({ name }) => fieldPath.endsWith(`{${name}}`));
  if (own === undefined) return podProgress(pod);
  const previous = hadRecovered(pod, own) ? undefined : own.lastState?.terminated;
  return latest([(previous ?? own.state?.terminated ?? own.state?.running)?.startedAt]);
}

/** A controller gets further when it creates a pod. */
export const ownerProgress = (pods: readonly KubeObject[]): string => latest(pods.map(({ metadata }) => metadata?.creationTimestamp));

/** When a client last changed the object. A controller that still objects to it warns again. */
export const lastEdit = ({ metadata }: KubeObject): string =>
  latest((metadata?.managedFields ?? []).flatMap(({ subresource, time }) => (subresource ? [] : [time])));
