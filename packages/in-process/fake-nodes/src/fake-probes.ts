// Probe results of the containers on a fake node.
import { type Clock, delay } from "@lenj/base";
import type { Prober } from "@lenj/kubelet";
import type { corev1 } from "@lenj/proto/k8s";
import { behaviourOfContainer, type ContainerBehaviour, type PodBehaviour } from "./behaviour.js";
import type { FakeRuntime } from "./fake-runtime.js";

const refused = "connect: connection refused";
/** The output of a probe that times out. */
const silent = "context deadline exceeded";
/** Between the probes of a container that is ready from some time on and stays so. */
const restSeconds = 3_600;
/** Marks the probe that is added to a container without one. */
const askedCommand = "wait-until-ready";

export function fakeProber(clock: Clock, runtime: FakeRuntime): Prober {
  return async (probe, { container, containerID }, timeoutMs) => {
    const found = runtime.find(containerID);
    if (found === undefined) return { result: "error", output: `container ${containerID} not found` };
    const { record, workload } = found;
    const { readyAfterMs = 0, fails } = workload.behaviour;
    const ageMs = clock.wallMs() - record.startedAtMs;
    const isLiveness = probe === container.livenessProbe;
    // The kubelet probes only at the period, so the added probe responds when the container becomes ready.
    if (probe.exec?.command?.[0] === askedCommand && ageMs < readyAfterMs) {
      await delay(clock, readyAfterMs - ageMs);
      return { result: "success", output: "" };
    }
    if (!isLiveness && ageMs < readyAfterMs) return { result: "failure", output: refused };
    const isMeant = fails !== undefined && (fails.probe === undefined || (fails.probe === "liveness") === isLiveness);
    if (!isMeant || ageMs < fails.afterMs || ageMs >= fails.afterMs + (fails.forMs ?? Number.POSITIVE_INFINITY))
      return { result: "success", output: "" };
    await delay(clock, timeoutMs);
    return { result: "failure", output: silent };
  };
}

/** The pod with readiness probes where its behaviour asks for some and it has none. */
export function withAskedProbes(pod: corev1.Pod, behaviour: PodBehaviour): corev1.Pod {
  const containers = pod.spec?.containers ?? [];
  const asked = containers.map((container) => withAskedProbe(container, behaviourOfContainer(behaviour, container.name)));
  return asked.every((container, position) => container === containers[position])
    ? pod
    : { ...pod, spec: { ...(pod.spec as corev1.PodSpec), containers: asked } };
}

function withAskedProbe(container: corev1.Container, { readyAfterMs = 0, fails }: ContainerBehaviour): corev1.Container {
  const isAsked = readyAfterMs > 0 || (fails !== undefined && fails.probe !== "liveness");
  if (!isAsked || container.readinessProbe !== undefined) return container;
  const readinessProbe: corev1.Probe = {
    exec: { command: [askedCommand] },
    periodSeconds: fails === undefined ? restSeconds : 1,
    failureThreshold: 1,
  };
  return { ...container, readinessProbe };
}
