// Summarizes unready pods and warning events, for the error of a wait that timed out.
import type { corev1 } from "@lenj/proto/k8s";

const linesMax = 10;

/** One line for each pod that neither is ready nor has done its work, and for each kind of warning. */
export function explain(pods: readonly corev1.Pod[], events: readonly corev1.Event[]): string[] {
  const waiting = pods.flatMap((pod) => {
    const why = whyNotReady(pod);
    return why === undefined ? [] : [`pod ${pod.metadata?.namespace}/${pod.metadata?.name}: ${why}`];
  });
  const warnings = events
    .filter(({ type }) => type === "Warning")
    .map(({ involvedObject: about, reason, message }) => `${about?.kind} ${about?.namespace}/${about?.name}: ${reason}: ${message}`);
  const lines = [...cut(waiting, "pods"), ...cut([...new Set(warnings)], "warnings")];
  return pods.length === 0 ? ["there are no pods", ...lines] : lines;
}

function cut(lines: readonly string[], what: string): string[] {
  return lines.length <= linesMax ? [...lines] : [...lines.slice(0, linesMax), `and ${lines.length - linesMax} more ${what}`];
}

/** Undefined: it is ready, or has succeeded. */
function whyNotReady({ metadata, spec, status }: corev1.Pod): string | undefined {
  const condition = (wanted: string): corev1.PodCondition | undefined => status?.conditions?.find(({ type }) => type === wanted);
  if (metadata?.deletionTimestamp !== undefined) return `being deleted${spec?.nodeName === undefined ? "" : ` on ${spec.nodeName}`}`;
  if (status?.phase === "Succeeded" || condition("Ready")?.status === "True") return undefined;
  const unscheduled = condition("PodScheduled");
  if (unscheduled?.status === "False") return `${unscheduled.reason}: ${unscheduled.message}`;
  for (const { name, state, restartCount = 0 } of [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])]) {
    const restarts = restartCount === 0 ? "" : `, restarted ${restartCount} times`;
    if (state?.terminated !== undefined && state.terminated.exitCode !== 0)
      return `container ${name} exited with code ${state.terminated.exitCode}${restarts}`;
    if (state?.waiting !== undefined)
      return `container ${name}: ${state.waiting.reason ?? "waiting"} ${state.waiting.message ?? ""}`.trimEnd();
    if (restarts !== "") return `container ${name}: not ready${restarts}`;
  }
  return `${status?.phase ?? "Pending"}, not ready${spec?.nodeName === undefined ? ", on no node yet" : ` on ${spec.nodeName}`}`;
}
