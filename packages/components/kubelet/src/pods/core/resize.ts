// Resizing a running pod: (resources it is to have, resources its containers run with) → updates and restarts. Pure.
//
// Z1. What a container runs with is what it was started with or last updated to, never what the pod merely asks for.
// Z2. While a resize is deferred, the pod keeps its current resources, even if one of its containers restarts.
// Z3. Containers that give back memory come before those that get some.
// Z4. A container without a limit of its own has the pod's, and is resized with it.
// Source: computePodResizeAction in kuberuntime_manager.go, pkg/kubelet/allocation.
import type { corev1 } from "@lenj/proto/k8s";
import { wholeUnitsOf } from "../../cgroups/core/pod-resources.js";
import { type ContainerRecord, latestContainer, type PodRuntimeState } from "../../cri/core/runtime-state.js";

/** Container name → what it runs with (Z1). Containers that never started are missing. No container is called as the other entries are. */
export type AppliedResources = ReadonlyMap<string, corev1.ResourceRequirements>;

/** Why a resize waits: Deferred until others leave, Infeasible for ever on this node. */
export interface ResizeProblem {
  readonly reason: "Deferred" | "Infeasible" | "Error";
  readonly message: string;
}

/** Where a resize that is not done stands: it waits, it failed, or it is being made. */
export type ResizeState = ResizeProblem | { readonly reason: "InProgress" };

export interface ResizeStep {
  readonly containerID: string;
  readonly container: corev1.Container;
}

/** Of the pod's own resources, as its cgroup has them. */
export const wholePod = "/";
/** Of the pod's own resources, as they were when this container got its limits (Z4). */
export const podAround = (name: string): string => `/${name}`;

/** The container runs with what the pod says now. */
export function noteApplied(applied: Map<string, corev1.ResourceRequirements>, pod: corev1.Pod, container: corev1.Container): void {
  applied.set(container.name, container.resources ?? {}).set(podAround(container.name), pod.spec?.resources ?? {});
}

const resizedNames = ["cpu", "memory"] as const;

/** What the pod's spec says, for withApplied(). */
export const resourcesOf = (pod: corev1.Pod): AppliedResources =>
  new Map(resizableContainers(pod).map(({ name, resources = {} }) => [name, resources])).set(wholePod, pod.spec?.resources ?? {});

export function isResized(pod: corev1.Pod, applied: AppliedResources): boolean {
  return podDiffers(pod, applied) || resizableContainers(pod).some((container) => resourcesDiffer(container, applied, pod));
}

/** Whether a running container does not have yet what the pod asks for. */
export function isResizing(pod: corev1.Pod, runtime: PodRuntimeState, applied: AppliedResources): boolean {
  return (
    podDiffers(pod, applied) ||
    resizableContainers(pod).some(
      (container) => latestContainer(runtime, container.name)?.state === "running" && resourcesDiffer(container, applied, pod),
    )
  );
}

/** The pod as it runs now (Z2). */
export function withApplied(pod: corev1.Pod, applied: AppliedResources): corev1.Pod {
  const restore = (container: corev1.Container): corev1.Container => {
    const resources = applied.get(container.name);
    return resources === undefined ? container : { ...container, resources };
  };
  if (pod.spec === undefined) return pod;
  const { resources: wanted, ...spec } = pod.spec;
  const resources = applied.get(wholePod) ?? wanted ?? {};
  return {
    ...pod,
    spec: {
      ...spec,
      containers: spec.containers.map(restore),
      ...(spec.initContainers !== undefined && { initContainers: spec.initContainers.map(restore) }),
      ...(Object.keys(resources).length > 0 && { resources }),
    },
  };
}

/** Updates of running containers, in their order (Z3). Those that have to restart are the pod plan's. */
export function planResize(pod: corev1.Pod, runtime: PodRuntimeState, applied: AppliedResources): ResizeStep[] {
  const steps = resizableContainers(pod).flatMap((container) => {
    const running: ContainerRecord | undefined = latestContainer(runtime, container.name);
    if (running?.state !== "running" || !resourcesDiffer(container, applied, pod) || restartsToResize(container, applied, pod)) return [];
    return [{ containerID: running.id, container }];
  });
  const growth = ({ container }: ResizeStep): number =>
    amount(container.resources?.limits, "memory") - amount(applied.get(container.name)?.limits, "memory");
  return steps.sort((left, right) => growth(left) - growth(right));
}

/** A memory limit that is new or lower, below what is in use, would have the kernel kill. `inUse`: of a container by its ID, or of the pod. */
export function memoryProblem(
  pod: corev1.Pod,
  steps: readonly ResizeStep[],
  applied: AppliedResources,
  inUse: (containerID?: string) => number,
): ResizeProblem | undefined {
  const changes = [
    { what: "pod", id: undefined, wanted: pod.spec?.resources, before: applied.get(wholePod) },
    ...steps.map(({ containerID: id, container: { name, resources: wanted } }) => ({
      what: `container ${JSON.stringify(name)}`,
      id,
      wanted,
      before: applied.get(name),
    })),
  ];
  for (const { what, id, wanted, before } of changes) {
    const [limit, former] = [amount(wanted?.limits, "memory"), amount(before?.limits, "memory")];
    const used = limit > 0 && (former === 0 || limit < former) ? inUse(id) : 0;
    if (used > 0 && used >= limit)
      return {
        reason: "Error",
        message: `cannot decrease memory limits: attempting to set ${what} memory limit (${limit}) below current usage (${used})`,
      };
  }
  return undefined;
}

/** The container's resize policy wants a new container for what changed. */
export function restartsToResize(container: corev1.Container, applied: AppliedResources, pod: corev1.Pod = {}): boolean {
  return resizedNames.some(
    (name) =>
      containerDiffers(container, applied, pod, name) &&
      (container.resizePolicy ?? []).some((policy) => policy.resourceName === name && policy.restartPolicy === "RestartContainer"),
  );
}

function resizableContainers(pod: corev1.Pod): corev1.Container[] {
  return [...(pod.spec?.initContainers ?? []), ...(pod.spec?.containers ?? [])];
}

function podDiffers(pod: corev1.Pod, applied: AppliedResources): boolean {
  return resizedNames.some((name) => differs(pod.spec?.resources, applied.get(wholePod), name));
}

function resourcesDiffer(container: corev1.Container, applied: AppliedResources, pod: corev1.Pod): boolean {
  return resizedNames.some((name) => containerDiffers(container, applied, pod, name));
}

function containerDiffers(container: corev1.Container, applied: AppliedResources, pod: corev1.Pod, name: "cpu" | "memory"): boolean {
  if (differs(container.resources, applied.get(container.name), name)) return true;
  const around = applied.get(podAround(container.name));
  if (around === undefined || container.resources?.limits?.[name] !== undefined) return false;
  return amount(around.limits, name) !== amount(pod.spec?.resources?.limits, name);
}

function differs(
  resources: corev1.ResourceRequirements | undefined,
  before: corev1.ResourceRequirements | undefined,
  name: "cpu" | "memory",
): boolean {
  if (before === undefined) return false;
  return (
    amount(resources?.limits, name) !== amount(before.limits, name) || amount(resources?.requests, name) !== amount(before.requests, name)
  );
}

function amount(list: Readonly<Record<string, string | number>> | undefined, name: string): number {
  return wholeUnitsOf(name, list?.[name]);
}
