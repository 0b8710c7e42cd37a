// What the lab itself did during a run, for the timeline, and what the pods logged.

import { plural } from "@lenj/base";
import { podTarget } from "@lenj/faults";
import { isClusterObject, isReaction, type LabClient, watchAPI } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { TimelineEntry } from "../record.js";
import type { RunPorts } from "./ports.js";
import { withDeadline } from "./waiting.js";

const apiPauseMs = 200;
const apiSlowMs = 1_000;
const logLines = 100;
const logLengthMax = 2 ** 20;
const logTimeoutMs = 10_000;
const [quotedContainersMax, quotedLengthMax, searchedLines] = [5, 300, 2_000];
/** Success, SIGKILL and SIGTERM. */
const unremarkableCodes = [0, 137, 143];

/** Leaves out the experiment's own namespace. */
export function inNamespace(entry: TimelineEntry, namespace = "default"): TimelineEntry {
  const shorten = (text: string): string => text.replaceAll(`pod/${namespace}/`, "pod/");
  return { ...entry, subject: shorten(entry.subject), text: shorten(entry.text) };
}

/** Reports changes of the API's health, the store's leader and the nodes' readiness, until `signal` aborts. */
export async function watchLab(
  { lab, client, clock }: RunPorts,
  onChange: (change: Pick<TimelineEntry, "code" | "subject" | "text">, agoMs: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const readLinks = async (): Promise<{ host: string; delayMs: number }[]> =>
    (await lab.faults()).flatMap(({ fault }) => (fault.type === "delay" ? { host: fault.target, delayMs: fault.delayMs } : []));
  void watchAPI({ client, clock, pauseMs: apiPauseMs, slowMs: apiSlowMs, readLinks, onChange, signal });
  try {
    for await (const event of lab.events({ sinceMs: clock.wallMs(), follow: true, signal }))
      if (isReaction(event))
        onChange(
          { subject: event.subject, text: event.text, ...(event.code && { code: event.code }) },
          Math.max(0, clock.wallMs() - event.timeMs),
        );
  } catch {
    // The lab has stopped, which the verdict reports.
  }
}

/** From the lab's events: the exits and starts of processes, and what happened to objects. `known` entries are left out. */
export async function labEntries(
  lab: LabClient,
  sinceMs: number,
  known: readonly TimelineEntry[],
  namespace?: string,
): Promise<TimelineEntry[]> {
  const entries: TimelineEntry[] = [];
  const faults = known.filter(({ isFault, code }) => isFault || code === "fault-interrupted");
  const isElsewhere = (subject: string, own: string | undefined): boolean =>
    namespace !== undefined && (own ?? /^(?:pod|serviceaccount)\/([^/]+)\//.exec(subject)?.[1] ?? namespace) !== namespace;
  try {
    for await (const { timeMs, code, subject, text, namespace: own } of lab.events({ sinceMs }))
      if ((code?.startsWith("process-") || isClusterObject(subject)) && !isElsewhere(subject, own))
        entries.push(inNamespace({ atMs: timeMs - sinceMs, subject, text, isFault: false, ...(code && { code }) }, namespace));
  } catch {
    // The lab has stopped, which the verdict reports.
  }
  return entries.filter(({ subject, text }) => !faults.some((one) => one.subject === subject && one.text.startsWith(text)));
}

/** The last exit of each container that has been restarted since `before`. The API rounds its time down to seconds. */
export function restartEntries(before: readonly corev1.Pod[], now: readonly corev1.Pod[], sinceMs: number): TimelineEntry[] {
  const containersOf = (pods: readonly corev1.Pod[]): { key: string; subject: string; container: corev1.ContainerStatus }[] =>
    pods.flatMap(({ metadata, status }) =>
      [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].map((container) => ({
        key: `${metadata?.uid} ${container.name}`,
        subject: podTarget(metadata?.namespace ?? "", metadata?.name ?? ""),
        container,
      })),
    );
  const earlier = new Map(containersOf(before).map(({ key, container }) => [key, container.restartCount]));
  return containersOf(now).flatMap(({ key, subject, container: { name, restartCount = 0, state, lastState } }) => {
    const { finishedAt, reason, exitCode = 0 } = state?.terminated ?? lastState?.terminated ?? {};
    const [restarts, atMs] = [restartCount - (earlier.get(key) ?? 0), Date.parse(String(finishedAt)) + 999 - sinceMs];
    const text = `container ${name} exited with code ${exitCode} (${reason}); ${plural(restarts, "restart")} by the end of the run`;
    const hasCrashed = reason === "OOMKilled" || !(unremarkableCodes.includes(exitCode) || (exitCode === 255 && reason === "Unknown"));
    const entry: TimelineEntry = { atMs, subject, text, isFault: false, ...(hasCrashed && { code: "container-crashed" }) };
    return (restarts > 0 || (state?.terminated && exitCode !== 0)) && atMs >= 0 ? entry : [];
  });
}

/** A line from the log of the first few containers that are down after an error. It mostly says why a store refuses its files. */
export async function readLastOutputs(
  pods: readonly corev1.Pod[],
  { clock, kubectl }: Pick<RunPorts, "clock" | "kubectl">,
  atMs: number,
): Promise<TimelineEntry[]> {
  const failing = pods.flatMap(({ metadata: { namespace = "", name: pod = "" } = {}, status }) =>
    [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(({ name, ready, state, lastState }) => {
      const { exitCode = 0, reason } = state?.terminated ?? lastState?.terminated ?? {};
      const wasNodeLost = reason === "Unknown";
      return ready || wasNodeLost || unremarkableCodes.includes(exitCode)
        ? []
        : { namespace, pod, name, isRunning: state?.running !== undefined };
    }),
  );
  const read = failing.slice(0, quotedContainersMax).map(async ({ namespace, pod, name, isRunning }) => {
    const args = ["logs", `--namespace=${namespace}`, pod, `--container=${name}`, `--previous=${isRunning}`, `--tail=${searchedLines}`];
    const lines = (await withDeadline(clock, logTimeoutMs, (signal) => kubectl(args, signal)).catch(() => "")).trim().split("\n");
    // A stack trace or a farewell may follow the reason.
    const line = lines.findLast((one) => /\b(fatal|fatal error|panic)[:"]/i.test(one)) ?? lines.at(-1) ?? "";
    const text = `container ${name} logged before it exited: ${JSON.stringify(line.slice(0, quotedLengthMax))}`;
    return line === "" ? [] : { atMs, subject: podTarget(namespace, pod), text, isFault: false };
  });
  return (await Promise.all(read)).flat();
}

export async function readPodLogs(namespace: string, ports: RunPorts): Promise<{ name: string; text: string }> {
  // kubectl needs a selector, and every pod lacks this label.
  const flags = ["--selector=!no-such-label", "--all-containers", "--prefix", "--timestamps", "--ignore-errors", `--tail=${logLines}`];
  const text = await withDeadline(ports.clock, logTimeoutMs, (signal) =>
    ports.kubectl(["logs", `--namespace=${namespace}`, ...flags], signal),
  ).catch((error: Error) => `Cannot read the logs: ${error.message}`);
  return { name: `pods in namespace ${namespace}`, text: text.slice(0, logLengthMax) };
}
