// What is compared of the pods on a real node: their status, the kubelet's Events, and durations in coarse steps.
import type { corev1 } from "@lenj/proto/k8s";
import type { Entry } from "../observe.js";
import type { Witness } from "../witness.js";

interface Seen {
  /** Its last state, also after its removal. */
  readonly pod: corev1.Pod;
  readonly isGone: boolean;
  readonly statuses: readonly corev1.ContainerStatus[];
  readonly events: readonly corev1.Event[];
  /** When its deletion was first requested. */
  readonly deletedMs: number | undefined;
}

const countedReasons = ["Started", "Killing"];

function podsOf(witness: Witness): Seen[] {
  const all = [...witness.objects().values()] as unknown as corev1.Event[];
  return [...witness.histories]
    .filter(([path]) => path.startsWith("pods/"))
    .map(([, history]) => {
      const versions = history.map(({ object }) => object as unknown as corev1.Pod);
      const pod = versions.at(-1) ?? {};
      const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {};
      const { deletionTimestamp, deletionGracePeriodSeconds = 0 } =
        versions.find(({ metadata }) => metadata?.deletionTimestamp)?.metadata ?? {};
      return {
        pod,
        isGone: history.at(-1)?.type === "DELETED",
        statuses: [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses],
        events: all.filter(({ source, involvedObject }) => source?.component === "kubelet" && involvedObject.name === pod.metadata?.name),
        deletedMs: deletionTimestamp ? Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1_000 : undefined,
      };
    });
}

/** The steps are those of a back-off. Scenarios choose their grace periods among them. */
function coarseSeconds(fromMs: number | undefined, to: string | undefined): number | undefined {
  const seconds = (Date.parse(to ?? "") - (fromMs ?? Number.NaN)) / 1_000;
  return [40, 20, 10, 0].find((step) => seconds >= step - 1);
}

export function stateEntries(witness: Witness): Entry[] {
  return podsOf(witness).flatMap(({ pod: { metadata, status }, isGone, statuses, events, deletedMs }): Entry[] => {
    const seconds = statuses.map(({ name, state, lastState }) => [
      name,
      {
        untilRestart: coarseSeconds(Date.parse(lastState?.terminated?.finishedAt ?? ""), state?.running?.startedAt),
        untilExit: coarseSeconds(deletedMs, state?.terminated?.finishedAt),
      },
    ]);
    // The pod's own `resources` are read from its cgroup, so they depend on the host. An eviction races with the removal of the containers.
    const shown = { ...status, resources: status?.resources && {}, ...(status?.reason === "Evicted" && { containerStatuses: [] }) };
    const conditionOrder = status?.conditions?.map(({ type }) => type).join(" ");
    return [
      [`object Pod ${metadata?.name}`, { isGone, status: shown, conditionOrder, seconds: Object.fromEntries(seconds) }],
      // A probe can meet a container that has just exited.
      ...events
        .filter(({ message }) => !/probe errored.*rpc error|probe failed: $/.test(message ?? ""))
        .map(
          ({ involvedObject: { fieldPath = "" }, type, reason = "", message, count }): Entry => [
            `event Pod:${reason} ${metadata?.name} ${fieldPath}: ${message}`,
            { type, ...(countedReasons.includes(reason) && { count }) },
          ],
        ),
    ];
  });
}

/** Such as `a Running Ready=True app=running/1 Started`, one line for each pod. */
export function summaryOf(witness: Witness): string {
  const lines = podsOf(witness).map(({ pod: { metadata, status }, isGone, statuses, events }) => [
    metadata?.name,
    isGone ? "Gone" : status?.phase,
    ...(status?.conditions ?? []).map((condition) => `${condition.type}=${condition.status}`),
    ...statuses.map(({ name, state = {}, restartCount }) => `${name}=${state.waiting?.reason ?? Object.keys(state)[0]}/${restartCount}`),
    ...events.map(({ reason }) => reason),
  ]);
  return lines.map((words) => words.join(" ")).join("\n");
}

/** Whether a pod is certain to change, although it may look the same for a long time. */
export function isMoving(witness: Witness): boolean {
  return podsOf(witness).some(({ pod: { metadata, status }, isGone, statuses, events }) => {
    if (isGone) return false;
    const isFinished = status?.phase === "Succeeded" || status?.phase === "Failed";
    if (metadata?.deletionTimestamp) return !isFinished || metadata.finalizers === undefined;
    if (isFinished) return status.conditions?.some(({ type, status }) => type === "PodReadyToStartContainers" && status === "True");
    const lastMs = (name: string, wanted: string): number => {
      const own = events.filter(({ reason, involvedObject }) => reason === wanted && involvedObject.fieldPath?.endsWith(`{${name}}`));
      return Math.max(0, ...own.map(({ lastTimestamp }) => Date.parse(lastTimestamp ?? "")));
    };
    const isPending = ({ name, state = {}, lastState }: corev1.ContainerStatus): boolean =>
      state.running === undefined
        ? lastMs(name, "BackOff") >= Date.parse((state.terminated ?? lastState?.terminated)?.finishedAt ?? "")
        : lastMs(name, "Killing") > Date.parse(state.running.startedAt ?? "");
    const isBeingStarted = ({ name, state = {}, lastState }: corev1.ContainerStatus): boolean =>
      state.running === undefined &&
      lastMs(name, "Pulled") >
        Math.max(lastMs(name, "Failed"), Date.parse((state.terminated ?? lastState?.terminated)?.finishedAt ?? "") || 0);
    if (statuses.some(isBeingStarted)) return true;
    const isStarting = statuses.every(({ state }) => /^(ContainerCreating|PodInitializing)$/.test(state?.waiting?.reason ?? ""));
    if (statuses.every(({ state }) => state?.terminated !== undefined)) return true;
    return isStarting ? !events.some(({ reason }) => reason?.startsWith("Failed")) : statuses.some(isPending);
  });
}

/** Applied to JSON text. */
const replacements: readonly (readonly [RegExp, string])[] = [
  [/\b(\w+:\/\/)?[0-9a-f]{64}\b/g, "$$id"],
  [/1970-01-01T00:00:00Z/g, "$$epoch"],
  [/ in [\d.]+m?s \([\d.]+m?s including waiting\)\. Image size: \d+/g, " in $$duration. Image size: $$size"],
  [/used: \d+/g, "used: *"],
  [/\/var\/lib\/kubelet\/[^"]*~empty-dir\/\w+\//g, ""],
  // Upstream's lab runs containerd, which wraps the errors of runc, and misspelt a word before 2.0.
  [/failed to create containerd task: [^"]*?runc create failed: (.*?): unknown/g, "$1"],
  [/sanbdox/g, "sandbox"],
  // Lenj adds the cause or a remedy to these messages.
  [/(: not found|couldn't parse env file): (\\.|[^"\\])*/g, "$1"],
];

/** Before 2.0, containerd does not report the user of a container. */
export function withoutRuntimeDetails<T>(entries: T): T {
  const text = JSON.stringify(entries, (key, value: unknown) => (key === "user" ? undefined : value));
  return JSON.parse(replacements.reduce((result, [pattern, replacement]) => result.replace(pattern, replacement), text)) as T;
}
