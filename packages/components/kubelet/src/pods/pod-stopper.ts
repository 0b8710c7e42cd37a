// Stopping containers and whole pods: hooks, grace, order. Upstream: kuberuntime killContainer, killPod.
import { delay } from "@lenj/base";
import { lastingContainers } from "@lenj/client/object-state";
import type { corev1 } from "@lenj/proto/k8s";
import { criErrorCode, criNotFound, describeCRIError } from "../cri/core/errors.js";
import type { PodRuntimeState } from "../cri/core/runtime-state.js";
import { minimumGraceSeconds, secondsLeft, stopOrder } from "./core/termination.js";
import { runHook } from "./lifecycle-hooks.js";
import type { PodPorts } from "./pod-ports.js";

export interface StopContainerInput {
  /** Undefined for an orphaned pod. */
  readonly pod: corev1.Pod | undefined;
  readonly containerID: string;
  readonly name: string;
  readonly container: corev1.Container | undefined;
  /** For the hook, the wait for its turn and the process together. */
  readonly graceSeconds: number;
  /** Text of the Killing event. */
  readonly message: string;
  readonly podIP: string;
  /** Resolves when the containers that this one outlives have ended; it never rejects. Absent: there are none. */
  readonly turn?: Promise<unknown>;
  readonly signal?: AbortSignal | undefined;
}

/** Runs the preStop hook at once, waits for the container's turn, then ends it with what is left of its period. */
export async function stopContainer(ports: PodPorts, input: StopContainerInput): Promise<void> {
  const { pod, containerID, signal } = input;
  const startedMs = ports.clock.monotonicMs();
  if (pod !== undefined) ports.events.record(pod, "Normal", "Killing", input.message, input.name);
  await runPreStop(ports, input);
  const elapsedMs = (): number => ports.clock.monotonicMs() - startedMs;
  if (input.turn !== undefined) await waitAtMost(ports, input.turn, input.graceSeconds * 1000 - elapsedMs(), signal);
  try {
    await ports.cri.stopContainer(containerID, secondsLeft(input.graceSeconds, elapsedMs()), { signal });
  } catch (error) {
    if (criErrorCode(error) === criNotFound) return;
    throw error;
  }
}

async function runPreStop(ports: PodPorts, input: StopContainerInput): Promise<void> {
  const { pod, container, containerID, podIP, signal } = input;
  const handler = container?.lifecycle?.preStop;
  if (pod === undefined || container === undefined || handler === undefined || input.graceSeconds <= 0) return;
  // A hook that outlasts the grace period keeps running while the container is signalled, until the container ends.
  const timeoutMs = (input.graceSeconds + minimumGraceSeconds) * 1000;
  const hook = runHook(ports, handler, { pod, containerID, container, podIP, timeoutMs, signal }).catch((error: Error) => {
    if (signal?.aborted === true) return;
    ports.events.record(pod, "Warning", "FailedPreStopHook", `PreStopHook failed`, input.name);
    ports.logger.warn("PreStop hook failed", { container: input.name, error: error.message });
  });
  await waitAtMost(ports, hook, input.graceSeconds * 1000, signal);
}

async function waitAtMost(ports: PodPorts, end: Promise<unknown>, timeoutMs: number, signal: AbortSignal | undefined): Promise<void> {
  const done = new AbortController();
  const timeout = delay(ports.clock, Math.max(timeoutMs, 0), signal === undefined ? done.signal : AbortSignal.any([signal, done.signal]));
  await Promise.race([end, timeout.catch(() => undefined)]);
  done.abort(new Error("The wait has finished"));
  signal?.throwIfAborted();
}

export interface StopPodInput {
  readonly pod: corev1.Pod | undefined;
  readonly runtime: PodRuntimeState;
  readonly graceSeconds: number;
  readonly signal?: AbortSignal | undefined;
}

/** Stops all containers of a pod in their order. Rejects when one would not stop. */
async function stopContainers(ports: PodPorts, input: StopPodInput): Promise<void> {
  const { pod, runtime, graceSeconds, signal } = input;
  const podIP = runtime.sandboxes[0]?.ips[0] ?? "";
  const stops: Promise<void>[] = [];
  const lasting = new Set(lastingContainers(pod ?? {}).map(({ name }) => name));
  let turn: Promise<unknown> | undefined;
  for (const group of stopOrder(pod, runtime)) {
    const ending = group.map((step) =>
      stopContainer(ports, {
        pod,
        ...step,
        graceSeconds,
        message: `Stopping container ${step.name}`,
        podIP,
        ...(turn === undefined ? {} : { turn }),
        signal,
      }),
    );
    stops.push(...ending);
    // Sidecars wait for neither init containers nor ephemeral containers.
    const awaited = ending.filter((_, index) => lasting.has(group[index]?.name ?? ""));
    turn = Promise.allSettled([turn, ...awaited]);
  }
  const failed = (await Promise.allSettled(stops)).find((result) => result.status === "rejected");
  if (failed !== undefined) throw failed.reason;
}

/** Stops all containers in their order, then the sandboxes. Rejects when something would not stop. */
export async function stopPod(ports: PodPorts, input: StopPodInput): Promise<void> {
  const { pod, runtime, signal } = input;
  await stopContainers(ports, input);
  for (const sandbox of runtime.sandboxes) {
    try {
      await ports.cri.stopPodSandbox(sandbox.id, { signal });
    } catch (error) {
      if (criErrorCode(error) === criNotFound) continue;
      // A stop that was interrupted by the kubelet's exit is retried and is not a failure.
      if (pod !== undefined && signal?.aborted !== true)
        ports.events.record(
          pod,
          "Warning",
          "FailedKillPod",
          `error killing pod: failed to "KillPodSandbox" for ${JSON.stringify(runtime.uid)} with KillPodSandboxError: ${JSON.stringify(describeCRIError(error))}`,
        );
      throw error;
    }
  }
}
