// Resizes a running pod in place: its cgroup, its sandbox and its containers. Upstream: doPodResizeAction.
import type { corev1 } from "@lenj/proto/k8s";
import { fitBoth, podSettings } from "../cgroups/core/cgroup.js";
import { containerResources } from "../cri/core/container-config.js";
import { describeCRIError } from "../cri/core/errors.js";
import { latestContainer, type PodRuntimeState } from "../cri/core/runtime-state.js";
import { podContainers } from "./core/containers.js";
import {
  isResized,
  memoryProblem,
  noteApplied,
  planResize,
  type ResizeProblem,
  restartsToResize,
  wholePod,
  withApplied,
} from "./core/resize.js";
import type { PodPorts } from "./pod-ports.js";

export interface ResizeInput {
  readonly pod: corev1.Pod;
  readonly runtime: PodRuntimeState;
  /** What the containers run with; kept current here. */
  readonly applied: Map<string, corev1.ResourceRequirements>;
  /** Aborted when the kubelet exits. */
  readonly signal: AbortSignal;
}

/** For each pod: the sandbox and the memory limit that the runtime was last given. */
const sentLimits = new WeakMap<ResizeInput["applied"], string>();

/** Grows the pod's cgroup to fit both sizes, resizes the containers, then sets the cgroup to the new size. */
export async function resizePod(ports: PodPorts, input: ResizeInput): Promise<ResizeProblem | undefined> {
  const { pod, runtime, applied, signal } = input;
  const { cri, cgroups, cpus, settings } = ports;
  const steps = planResize(pod, runtime, applied);
  if (!applied.has(wholePod)) applied.set(wholePod, pod.spec?.resources ?? {});
  await cgroups?.ensurePod(pod, settings.podPidsMax, withApplied(pod, applied), cpus?.hasOwnCPUs(pod));
  const notGrown = await resizeSandbox(ports, input, withApplied(pod, applied));
  if (notGrown !== undefined || !isResized(pod, applied)) return notGrown;
  const problem = memoryProblem(pod, steps, applied, (id) => cgroups?.memoryInUse(pod, id) ?? 0);
  if (problem !== undefined) return problem;
  for (const { containerID, container } of steps) {
    try {
      const resources = containerResources(pod, container, settings.memoryCapacityBytes, cpus?.hasOwnCPUs(pod, container.name));
      await cri.updateContainerResources(containerID, resources, { signal });
    } catch (error) {
      if (signal.aborted) throw error;
      return { reason: "Error", message: `failed to resize container ${JSON.stringify(container.name)}: ${describeCRIError(error)}` };
    }
    noteApplied(applied, pod, container);
  }
  const running = podContainers(pod).filter(({ container }) => latestContainer(runtime, container.name)?.state === "running");
  // A container that must restart for the resize keeps its old size until then, so the cgroup cannot shrink yet.
  if (running.some(({ container }) => restartsToResize(container, applied, pod))) return undefined;
  await cgroups?.ensurePod(pod, settings.podPidsMax, pod, cpus?.hasOwnCPUs(pod));
  const notShrunk = await resizeSandbox(ports, input, pod);
  if (notShrunk !== undefined) return notShrunk;
  applied.set(wholePod, pod.spec?.resources ?? {});
  // Those that do not run have nothing to give up.
  for (const { container } of podContainers(pod)) if (applied.has(container.name)) noteApplied(applied, pod, container);
  return undefined;
}

/** A runtime without cgroups enforces the pod's memory limit itself. That limit fits both `before` and the pod's spec. */
async function resizeSandbox(
  ports: PodPorts,
  { pod, runtime, applied, signal }: ResizeInput,
  before: corev1.Pod,
): Promise<ResizeProblem | undefined> {
  const [sandbox] = runtime.sandboxes;
  if (sandbox?.ready !== true || ports.limitsProblem?.() === undefined) return undefined;
  const { memoryLimitBytes = 0 } = fitBoth(podSettings(before, undefined), podSettings(pod, undefined));
  const limit = `${sandbox.id} ${memoryLimitBytes}`;
  if (memoryLimitBytes === 0 || sentLimits.get(applied) === limit) return undefined;
  try {
    await ports.cri.updatePodSandboxResources?.(sandbox.id, { memoryLimitInBytes: BigInt(memoryLimitBytes) }, { signal });
  } catch (error) {
    if (signal.aborted) throw error;
    return { reason: "Error", message: `failed to resize the pod: ${describeCRIError(error)}` };
  }
  sentLimits.set(applied, limit);
  return undefined;
}
