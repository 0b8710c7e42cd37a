// The containers of a pod and whether each is to run again. Upstream: kubecontainer.ShouldContainerBeRestarted, container restart rules.
import type { corev1 } from "@lenj/proto/k8s";
import type { ContainerRecord } from "../../cri/core/runtime-state.js";

export type ContainerRole = "init" | "sidecar" | "app" | "ephemeral";

export interface PodContainer {
  readonly role: ContainerRole;
  readonly container: corev1.Container;
}

export function isRestartableInit(container: corev1.Container): boolean {
  return container.restartPolicy === "Always";
}

/** Init containers and sidecars in order, then containers, then ephemeral containers. */
export function podContainers(pod: corev1.Pod): PodContainer[] {
  return [
    ...(pod.spec?.initContainers ?? []).map(
      (container): PodContainer => ({ role: isRestartableInit(container) ? "sidecar" : "init", container }),
    ),
    ...(pod.spec?.containers ?? []).map((container): PodContainer => ({ role: "app", container })),
    // An EphemeralContainer has every field of a Container, plus its target.
    ...(pod.spec?.ephemeralContainers ?? []).map(
      (container): PodContainer => ({ role: "ephemeral", container: container as unknown as corev1.Container }),
    ),
  ];
}

export function findPodContainer(pod: corev1.Pod, name: string): PodContainer | undefined {
  return podContainers(pod).find((candidate) => candidate.container.name === name);
}

/** Whether an exit with `exitCode` is followed by a restart, by the container's rules and the pod's policy. */
export function restartsAfterExit(pod: corev1.Pod, container: corev1.Container, exitCode: number): boolean {
  const rule = ruleFor(container, exitCode);
  if (rule !== undefined) return rule.action === "Restart" || rule.action === "RestartAllContainers";
  const policy = container.restartPolicy ?? pod.spec?.restartPolicy ?? "Always";
  if (policy === "Never") return false;
  return policy === "Always" || exitCode !== 0;
}

/** Whether this exit restarts all containers of the pod, in the same sandbox. */
export function restartsPodAfterExit(container: corev1.Container, exitCode: number): boolean {
  return ruleFor(container, exitCode)?.action === "RestartAllContainers";
}

function ruleFor(container: corev1.Container, exitCode: number): corev1.ContainerRestartRule | undefined {
  return (container.restartPolicyRules ?? []).find(({ exitCodes }) => {
    const listed = (exitCodes?.values ?? []).includes(exitCode);
    return exitCodes?.operator === "In" ? listed : exitCodes?.operator === "NotIn" && !listed;
  });
}

/** Whether a container that is not running should be started: it never ran, got stuck before running, or is to be restarted. */
export function shouldStart(pod: corev1.Pod, container: corev1.Container, latest: ContainerRecord | undefined): boolean {
  if (pod.metadata?.deletionTimestamp !== undefined) return false;
  if (latest === undefined) return true;
  if (latest.state === "running") return false;
  if (latest.state === "exited") return restartsAfterExit(pod, container, latest.exitCode);
  return true;
}

/** Whether a container that is killed for a failed probe starts again. Its rules speak of exit codes and have no say. */
export function restartsAfterKill(pod: corev1.Pod, container: corev1.Container): boolean {
  return (container.restartPolicy ?? pod.spec?.restartPolicy ?? "Always") !== "Never";
}
