// What the lab itself did during a run, and why containers are down, as entries of the timeline.

import { podTarget, scopeOf } from "@lenj/faults";
import { isReaction, type LabClient, watchAPI } from "@lenj/lab";
import type { corev1 } from "@lenj/proto/k8s";
import type { TimelineEntry } from "../record.js";
import type { RunPorts } from "../run/ports.js";
import { withDeadline } from "../run/waiting.js";
import { containersOf, unremarkableCodes } from "./changes.js";

const apiPauseMs = 200;
const apiSlowMs = 1_000;
const logTimeoutMs = 10_000;
const [quotedContainersMax, quotedLengthMax, searchedLines] = [5, 300, 2_000];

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

/** From the lab's events: the exits and starts of processes, and the faults of others. `known` entries are left out. */
export async function labEntries(
  lab: LabClient,
  sinceMs: number,
  known: readonly TimelineEntry[],
  namespace?: string,
): Promise<TimelineEntry[]> {
  const entries: TimelineEntry[] = [];
  const faults = known.filter(({ isFault, code }) => isFault || code === "fault-interrupted");
  const isNear = (target: string): boolean => namespace === undefined || scopeOf(target) === "lab" || target.split("/")[1] === namespace;
  try {
    for await (const { timeMs, code, subject, text } of lab.events({ sinceMs }))
      if (code?.startsWith("process-") || (code === "fault-injected" && isNear(subject)))
        entries.push(inNamespace({ atMs: timeMs - sinceMs, subject, text, isFault: false, code }, namespace));
  } catch {
    // The lab has stopped, which the verdict reports.
  }
  return entries.filter(({ subject, text }) => !faults.some((one) => one.subject === subject && one.text.startsWith(text)));
}

/** A line from the log of the first few containers that are down after an error. It mostly says why a store refuses its files. */
export async function readLastOutputs(
  pods: readonly corev1.Pod[],
  { clock, kubectl }: Pick<RunPorts, "clock" | "kubectl">,
  atMs: number,
): Promise<TimelineEntry[]> {
  const failing = pods.flatMap((one) =>
    containersOf(one).flatMap(({ name, ready, state, lastState }) => {
      const { namespace = "", name: pod = "" } = one.metadata ?? {};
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
    const line = lines.findLast((one) => /\b(fatal|panic|\w*error)[:"]/i.test(one)) ?? lines.at(-1) ?? "";
    const text = `container ${name} logged before it exited: ${JSON.stringify(line.slice(0, quotedLengthMax))}`;
    return line === "" ? [] : { atMs, subject: podTarget(namespace, pod), text, isFault: false };
  });
  return (await Promise.all(read)).flat();
}
