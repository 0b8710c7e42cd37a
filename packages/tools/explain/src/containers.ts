// Why the containers of a pod on a node are not ready. Pure.
import { resources } from "@lenj/client";
import type { corev1 } from "@lenj/proto/k8s";
import type { Cause } from "./cause.js";
import { hadRecovered } from "./progress.js";
import type { ClusterView } from "./view.js";

export function containerCauses(pod: corev1.Pod): Cause[] {
  const { spec, status } = pod;
  const causesOf = (kind: string, specs: readonly corev1.Container[] = [], statuses: readonly corev1.ContainerStatus[] = []): Cause[] =>
    statuses.flatMap((own) => containerCause(kind, specs.find(({ name }) => name === own.name) ?? { name: own.name }, own, pod) ?? []);
  return [
    ...causesOf("init container", spec?.initContainers, status?.initContainerStatuses),
    ...causesOf("container", spec?.containers, status?.containerStatuses),
  ];
}

/** A container's status does not tell a pull from other preparations; its events do. */
export function pullCauses({ metadata, status }: corev1.Pod, view: ClusterView): Cause[] {
  const events = view.list<corev1.Event>(resources.events).filter(({ involvedObject }) => involvedObject?.uid === metadata?.uid);
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(({ name, image, state }) => {
    if (!["ContainerCreating", "PodInitializing"].includes(state?.waiting?.reason ?? "")) return [];
    const timeOf = (wanted: string): string | undefined =>
      events.findLast(({ reason, involvedObject }) => reason === wanted && involvedObject?.fieldPath?.endsWith(`{${name}}`))?.lastTimestamp;
    const since = timeOf("Pulling");
    if (since === undefined || (timeOf("Pulled") ?? "") >= since) return [];
    return {
      code: "waiting",
      text: `container ${name} waits for the pull of ${image}`,
      since,
      remedies: ["the lab's logs/images.log shows the progress"],
    };
  });
}

export function readinessGateCauses({ metadata, spec, status }: corev1.Pod): Cause[] {
  return (spec?.readinessGates ?? []).flatMap(({ conditionType }) => {
    const condition = status?.conditions?.find(({ type }) => type === conditionType);
    if (condition?.status === "True") return [];
    const state =
      condition === undefined ? "no controller has set that condition" : `the condition is ${condition.status} ${condition.message ?? ""}`;
    const patch = JSON.stringify({ status: { conditions: [{ type: conditionType, status: "True" }] } });
    return {
      code: "blocked",
      text: `the readiness gate ${conditionType} is closed: ${state.trimEnd()}`,
      remedies: [
        `run its controller, or: kubectl -n ${metadata?.namespace} patch pod ${metadata?.name} --subresource=status -p '${patch}'`,
      ],
    };
  });
}

function containerCause(kind: string, container: corev1.Container, status: corev1.ContainerStatus, pod: corev1.Pod): Cause | undefined {
  const { name, state, lastState, restartCount = 0, ready, started } = status;
  const about = `${kind} ${name}`;
  const hasRecovered = hadRecovered(pod, status);
  const ended = state?.terminated ?? (hasRecovered ? undefined : lastState?.terminated);
  const exit = ended === undefined ? "" : `; ${describeExit(ended, container)}`;
  const { namespace = "", name: podName = "" } = pod.metadata ?? {};
  const details = ended &&
    ended.reason !== "ContainerStatusUnknown" && {
      output: { namespace, pod: podName, container: name, previous: state?.running !== undefined },
      remedies:
        ended.reason === "OOMKilled" && container.resources?.limits?.["memory"]
          ? ["raise resources.limits.memory, or make it use less"]
          : [],
    };
  const { reason = "", message = "" } = state?.waiting ?? {};
  if (state?.waiting !== undefined && reason !== "PodInitializing" && reason !== "ContainerCreating")
    return {
      code: "waiting",
      text: `${about} waits: ${reason} ${message}`.trimEnd() + exit,
      ...details,
      ...(reason === "ErrImageNeverPull" && {
        remedies: [
          `imagePullPolicy is Never and the node lacks ${container.image}: load it under exactly that name with \`lenj image load ARCHIVE\`, or use IfNotPresent`,
        ],
      }),
    };
  // During a short back-off, the status shows the exit and not CrashLoopBackOff.
  const isLooping = restartCount > 0 && (container.restartPolicy ?? (kind === "init container" || pod.spec?.restartPolicy)) === "Always";
  if (state?.terminated !== undefined)
    return state.terminated.exitCode === 0 && !isLooping
      ? undefined
      : { code: "exited", text: `${about} has terminated${exit}`, ...details };
  if (state?.running === undefined) return undefined;
  const runs = `${about} runs${restartCount > 0 ? ` (started ${restartCount + 1} times)` : ""}`;
  if (ready === true) return ended === undefined ? undefined : { code: "exited", text: `${runs}${exit}`, ...details };
  if (kind === "init container" && container.restartPolicy !== "Always")
    return { code: "waiting", text: `${runs} and has not completed${exit}`, ...details };
  const probe = container.startupProbe !== undefined && started !== true ? "startup" : container.readinessProbe && "readiness";
  return {
    code: "not-ready",
    text: `${runs} but ${probe === undefined ? "is not ready yet" : `its ${probe} probe ${hasRecovered ? "fails" : "has not succeeded"}`}${exit}`,
    ...details,
  };
}

function describeExit({ exitCode, reason, finishedAt, message }: corev1.ContainerStateTerminated, container: corev1.Container): string {
  if (reason === "ContainerStatusUnknown") return "its node lost the container, as after a restart or a rewind";
  const limit = container.resources?.limits?.["memory"];
  const oom =
    limit === undefined ? "OOMKilled: it has no memory limit, so its pod or node ran out" : `OOMKilled: its memory limit is ${limit}`;
  const why = reason === "OOMKilled" ? ` (${oom})` : reason === undefined || reason === "Error" ? "" : ` (${reason})`;
  return `it exited with code ${exitCode}${why} at ${finishedAt ?? "?"}${message ? `: ${message.trim()}` : ""}`;
}
